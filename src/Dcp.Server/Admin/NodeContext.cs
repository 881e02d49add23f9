using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>
/// The context of a cluster-wide command on this node. The result is a text, produced within a time limit.
/// </summary>
internal sealed class NodeContext(IPoolerControl control, ParsedCommand parsed, TimeSpan timeout)
    : CommandContext(control, parsed)
{
    private long? _startedAt;

    internal override Reactor Reactor => Control.Host.Reactors[0];

    internal bool Succeeded { get; private set; }

    internal string ResultText { get; private set; } = "no answer";

    internal override void Complete(string tag) => (Succeeded, ResultText) = (true, tag);

    internal override void Error(string message, string sqlState = SqlState.ProtocolViolation, string? detail = null) =>
        (Succeeded, ResultText) = (false, message);

    internal override async ValueTask<bool> WaitUntilAsync(Func<bool> isDone, Action? onCanceled = null)
    {
        var startedAt = _startedAt ??= Reactor.Clock.GetTimestamp();
        while (!isDone())
        {
            if (Reactor.Clock.GetElapsedTime(startedAt) >= timeout)
            {
                Error($"timed out after {timeout.TotalSeconds:0} s; the operation continues on that node");
                return false;
            }

            Signal signal = new(Reactor);
            Reactor.Schedule(PollInterval, signal.Set);
            await signal.WaitAsync();
        }

        return true;
    }
}
