using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The reasons for closed connections since the start, with their number.</summary>
internal sealed class ClosesShow()
    : Show(
        "CLOSES",
        "side = client, server, or frontend",
        "reason = short label for the reason; the log may use different wording",
        "count:int8 = connections closed"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        context.Host.Log.CloseCounts.All.Select(entry =>
            new[] { entry.Side.ToLabel(), entry.Reason, Cell.Format(entry.Count) }
        );
}
