using Dcp.Server.Config.Schema;
using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>A command's wait for servers. It may have a time limit, and names the clients that hold it up.</summary>
internal sealed class ServerWait
{
    private static readonly TimeSpan s_noticeDelay = TimeSpan.FromSeconds(2);

    private readonly CommandContext _call;
    private readonly string _command;
    private readonly TimeSpan _limit;
    private readonly long _startedAt;

    private ServerWait(CommandContext call, string command, TimeSpan limit) =>
        (_call, _command, _limit, _startedAt) = (call, command, limit, call.Reactor.Now);

    /// <summary>The wait has lasted longer than ordinary transactions do.</summary>
    internal bool IsLong => Elapsed >= s_noticeDelay;

    private TimeSpan Elapsed => _call.Reactor.Elapsed(_startedAt, _call.Reactor.Now);

    private bool IsTimedOut => _limit > TimeSpan.Zero && Elapsed >= _limit;

    /// <summary>Null after an error was sent.</summary>
    internal static ServerWait? Begin(CommandContext call, string command) =>
        call.ParseTime(command, TimeSpan.Zero) is { } limit ? new ServerWait(call, command, limit) : null;

    /// <summary>Waits until no server is left. False if the wait has ended otherwise, and the client knows.</summary>
    /// <param name="undo">Undoes the beginning of the command, if it is canceled or times out.</param>
    internal async Task<bool> RunAsync(Func<IEnumerable<ServerConnection>> getServers, Action? undo = null)
    {
        if (!await _call.WaitUntilAsync(() => !getServers().Any() || IsTimedOut || IsLong, undo))
            return false;
        if (!IsTimedOut && getServers().Any())
        {
            _call.Notice($"{_command} is waiting for {await DescribeAsync()}");
            if (!await _call.WaitUntilAsync(() => !getServers().Any() || IsTimedOut, undo))
                return false;
        }

        if (!IsTimedOut || !getServers().Any())
            return true;
        var holders = await DescribeAsync();
        undo?.Invoke();
        _call.Error(
            $"{_command} timed out after {ValueKinds.Seconds.Format(_limit)} s{(undo is null ? "" : " and was undone")}"
                + $": still waiting for {holders}",
            SqlState.QueryCanceled
        );
        return false;

        Task<string> DescribeAsync() => ServerWaitReporter.DescribeAsync(_call.Host, getServers());
    }
}
