using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Dcp.Server.Telemetry;

/// <summary>
/// Counts the reasons for closed connections. A reason may contain text from a client or a database, so only its
/// beginning up to the first name, number or colon counts. At most a hundred different ones are kept, which limits the
/// memory. A reworded reason keeps its label from <see cref="LegacyCloseLabels"/>. Any thread.
/// </summary>
internal sealed class CloseCounts
{
    /// <summary>The entry for all reasons above the limit.</summary>
    internal const string Other = "other";

    /// <summary>The text after the database's name in the reason for an unreachable one.</summary>
    private const string Unreachable = "\" is not reachable";

    private const int MaxReasons = 100;
    private const int MaxReasonLength = 80;

    private readonly ConcurrentDictionary<(CloseSide Side, string Reason), StrongBox<long>> _counts = new();

    /// <summary>By side and reason.</summary>
    internal IEnumerable<(CloseSide Side, string Reason, long Increment)> All =>
        _counts
            .Select(entry => (entry.Key.Side, entry.Key.Reason, Volatile.Read(ref entry.Value.Value)))
            .OrderBy(entry => entry.Side)
            .ThenBy(entry => entry.Reason, StringComparer.Ordinal);

    internal void Increment(CloseSide side, string reason) =>
        Interlocked.Increment(ref GetCounter(side, LegacyCloseLabels.GetLabel(GetKind(reason))).Value);

    /// <summary>The part of a reason that is the same for all of its kind.</summary>
    internal static string GetKind(string reason)
    {
        // PgBouncer begins with the method: "scram-sha-256" authentication failed.
        if (reason.StartsWith('"') && reason.IndexOf("\" ", 1, StringComparison.Ordinal) is > 0 and var end)
            reason = reason[(end + 2)..];
        if (reason.Contains(Unreachable, StringComparison.Ordinal))
            return $"database{Unreachable[1..]}";
        var length = 0;
        while (
            length < reason.Length
            && length < MaxReasonLength
            && (
                char.IsAsciiLetter(reason[length])
                || reason[length] is ' ' or '_' or '-' or '(' or ')' or '.' or '?' or '=' or ','
            )
        )
            length++;
        if (length == reason.Length)
            return reason;
        var kind = reason[..length].TrimEnd(' ', '(', '-', '=', ',');
        return kind.Length > 0 ? kind : Other;
    }

    private StrongBox<long> GetCounter(CloseSide side, string reason)
    {
        if (_counts.TryGetValue((side, reason), out var existing))
            return existing;
        return _counts.GetOrAdd((side, _counts.Count < MaxReasons ? reason : Other), _ => new StrongBox<long>());
    }
}
