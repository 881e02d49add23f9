using System.Globalization;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>A cause of slowness in a pool, and the formats of its numbers.</summary>
/// <param name="Summary">The cause, without the pool's name.</param>
internal sealed record Finding(ProblemKind Kind, string Summary, string Evidence, string Remedy)
{
    private const int MaxStatementLength = 100;

    /// <summary>The client whose disconnection would end the trouble; null if there is no such client.</summary>
    internal ServerHolder? Client { get; init; }

    /// <param name="isOutage">Clients have not been served for a long time.</param>
    internal Problem ToProblem(string poolName, bool isOutage)
    {
        var isCritical = isOutage || Kind is ProblemKind.Database or ProblemKind.Overload;
        return new Problem(Kind, isCritical ? Severity.Critical : Severity.Warning, poolName)
        {
            Summary = $"{poolName}: {Summary}",
            Evidence = Evidence,
            Remedy = Remedy,
            QuotesSql = true,
            Client = Client is null ? null : new(Client.ClientId, Client.Application, Client.Address),
        };
    }

    /// <summary>A problem with this text must set <see cref="Problem.QuotesSql"/>.</summary>
    internal static string Quote(string statement) =>
        statement.Length <= MaxStatementLength ? $"\"{statement}\"" : $"\"{statement[..MaxStatementLength]}...\"";

    /// <summary>A database's name as a word of a console command.</summary>
    internal static string QuoteName(string name) =>
        name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
        && !name.Equals("cluster", StringComparison.OrdinalIgnoreCase)
            ? name
            : $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>A time with two or three digits: 12 ms, 1.5 s, 40 s, 12 min.</summary>
    internal static string FormatDuration(TimeSpan time) =>
        time.TotalSeconds switch
        {
            < 0.95 => $"{FormatNumber(time.TotalMilliseconds)} ms",
            < 300 => $"{FormatNumber(time.TotalSeconds)} s",
            _ => $"{(long)time.TotalMinutes} min",
        };

    /// <summary>A mean or a rate, with a decimal only where it matters.</summary>
    internal static string FormatNumber(double value) =>
        value.ToString(value < 10 ? "0.#" : "0", CultureInfo.InvariantCulture);

    internal static string FormatPercent(double share) => $"{(int)Math.Round(share * 100)} %";

    /// <summary>A number with the right form of its noun and verb.</summary>
    internal static string FormatCount(long count, string singular, string plural) =>
        $"{count} {(count == 1 ? singular : plural)}";
}
