using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>
/// A command for all nodes, running on this one. The answer is a text, and comes within a time limit.
/// </summary>
internal sealed class NodeContext(IPoolerControl control, ParsedCommand text, TimeSpan timeout)
    : CommandContext(control, text)
{
    private long? _startedAt;

    internal override Reactor Reactor => Control.Host.Reactors[0];

    internal bool Succeeded { get; private set; }

    internal string Text { get; private set; } = "no answer";

    internal override void Complete(string tag) => (Succeeded, Text) = (true, tag);

    internal override void Error(string message, string sqlState = SqlState.ProtocolViolation, string? detail = null) =>
        (Succeeded, Text) = (false, message);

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
