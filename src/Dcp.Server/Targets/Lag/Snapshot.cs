using System.Globalization;

namespace Dcp.Server.Targets;

/// <summary>The transactions that have ended on a host, by their numbers.</summary>
/// <param name="Oldest">All transactions with lower numbers have ended.</param>
/// <param name="Next">None with this number or a higher one has.</param>
/// <param name="Running">The number of transactions between the two that have not. Standbys report none.</param>
internal readonly record struct Snapshot(long Oldest, long Next, int Running)
{
    /// <summary>A count that increases whenever a transaction ends that has written.</summary>
    internal long Ended => Next - Running;

    /// <summary>Parses PostgreSQL's format, <c>10:20:10,14,15</c>. Null if the text is anything else.</summary>
    internal static Snapshot? Parse(ReadOnlySpan<byte> text)
    {
        var (first, last) = (text.IndexOf((byte)':'), text.LastIndexOf((byte)':'));
        return
            first < last
            && long.TryParse(text[..first], CultureInfo.InvariantCulture, out var oldest)
            && long.TryParse(text[(first + 1)..last], CultureInfo.InvariantCulture, out var next)
            ? new Snapshot(oldest, next, last == text.Length - 1 ? 0 : text.Count((byte)',') + 1)
            : null;
    }
}
