using Dcp.Server.Config.Schema;
using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>A command's wait for servers. It may have a time limit, and names the clients that hold it up.</summary>
internal sealed class ServerWait
{
    private readonly CommandContext _context;
    private readonly string _commandName;
    private readonly TimeSpan _timeout;
    private readonly long _startedAt;

    private ServerWait(CommandContext context, string commandName, TimeSpan timeout) =>
        (_context, _commandName, _timeout, _startedAt) = (context, commandName, timeout, context.Reactor.Now);

    /// <summary>The wait has lasted longer than ordinary transactions do.</summary>
    internal bool IsOverdue => Elapsed >= _context.WaitReportDelay;

    private TimeSpan Elapsed => _context.Reactor.Elapsed(_startedAt, _context.Reactor.Now);

    private bool IsTimedOut => _timeout > TimeSpan.Zero && Elapsed >= _timeout;

    /// <summary>Null after an error was sent.</summary>
    internal static ServerWait? Begin(CommandContext context, string commandName) =>
        context.ParseDuration(commandName, TimeSpan.Zero) is { } timeout
            ? new ServerWait(context, commandName, timeout)
            : null;

    /// <summary>
    /// Waits until no server is left, here and on the old process. False if the wait was canceled or has failed; the
    /// caller then sends no response.
    /// </summary>
    /// <param name="undo">Undoes the beginning of the command, if it is canceled or times out.</param>
    internal async Task<bool> RunAsync(Func<IEnumerable<ServerConnection>> getServers, Action? undo = null)
    {
        OldProcessWait oldProcess = new(
            _context.Control.OldProcess,
            _context.Argument,
            includesPause: undo is not null
        );
        if (!await _context.WaitUntilAsync(() => IsOver() || IsTimedOut || IsOverdue, undo))
            return false;
        if (!IsTimedOut && !IsOver())
        {
            if (!_context.ReportWait($"{_commandName} is waiting for {await DescribeHoldersAsync()}"))
                return false;
            if (!await _context.WaitUntilAsync(() => IsOver() || IsTimedOut, undo))
                return false;
        }

        if (oldProcess.Failure is { } failure)
        {
            undo?.Invoke();
            _context.Error(failure, SqlState.SystemError);
            return false;
        }

        if (!IsTimedOut || IsOver())
            return true;
        var holdersText = await DescribeHoldersAsync();
        undo?.Invoke();
        _context.Error(
            $"{_commandName} timed out after {ValueKinds.Seconds.Format(_timeout)} s{(undo is null ? "" : " and was undone")}"
                + $": still waiting for {holdersText}",
            SqlState.QueryCanceled
        );
        return false;

        bool IsOver() => !getServers().Any() && oldProcess.IsOver;

        async Task<string> DescribeHoldersAsync() =>
            oldProcess.IsOver || getServers().Any()
                ? await ServerWaitReporter.DescribeAsync(_context.Host, getServers())
                : $"the clients of {oldProcess.Subject}";
    }
}
