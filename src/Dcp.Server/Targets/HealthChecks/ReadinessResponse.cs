using System.Text;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// The reason why a CockroachDB node's readiness endpoint answers with 503. A node that shuts down still serves its
/// existing connections. One that is cut off from the others, or has not joined them yet, also answers with 503 but
/// serves no client.
/// </summary>
internal static class ReadinessResponse
{
    /// <summary>Longest response, in bytes, with headers. A usual one has a few hundred.</summary>
    private const int MaxLength = 8 * 1024;

    private const string ShuttingDownReason = "node is shutting down";

    /// <summary>
    /// The response of a node that is starting. A node that is draining gives it too, in a virtual cluster or at a
    /// later stage of the drain.
    /// </summary>
    private const string NotAcceptingReason = "node is not accepting SQL clients";

    /// <summary>Converts the response to a check result. Null if the reason has not arrived yet.</summary>
    /// <param name="status">The response's first line, from the status code on.</param>
    /// <param name="wasReady">The node was ready before, and has not been down since.</param>
    internal static CheckResult? Evaluate(string status, ReadOnlySpan<byte> response, bool isComplete, bool wasReady)
    {
        if (ParseReason(response) is not { } reason)
            return isComplete || response.Length > MaxLength ? CheckResult.Fail("L7STS", status) : null;
        var info = $"{status[..3]} {reason}";
        // HAProxy's word for a healthy target that wants no new connections: conditionally ok.
        return reason == ShuttingDownReason || (reason == NotAcceptingReason && wasReady)
            ? CheckResult.Pass("L7OKC", info) with
            {
                IsShuttingDown = true,
            }
            : CheckResult.Fail("L7STS", info);
    }

    /// <summary>The text of <c>error</c> in the JSON body; null if it is not there.</summary>
    private static string? ParseReason(ReadOnlySpan<byte> response)
    {
        var rest = SliceAfter(SliceAfter(response, "\r\n\r\n"u8), "\"error\""u8).TrimStart(" \t\r\n:"u8);
        if (rest.IsEmpty || rest[0] != '"')
            return null;
        var end = rest[1..].IndexOf((byte)'"');
        return end < 0 ? null : Encoding.UTF8.GetString(rest.Slice(1, end));
    }

    private static ReadOnlySpan<byte> SliceAfter(ReadOnlySpan<byte> text, ReadOnlySpan<byte> marker) =>
        text.IndexOf(marker) is >= 0 and var at ? text[(at + marker.Length)..] : default;
}
