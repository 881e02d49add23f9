using System.Globalization;

namespace Dcp.Server.Session;

/// <summary>
/// Recognizes one timeout in two spellings. A client sets <c>600000</c>, and the database lists <c>10min</c>. If some
/// clients had one spelling and some the other, dcp would restore the value whenever they took turns on a server.
/// </summary>
internal static class TimeoutSpelling
{
    /// <summary>The timeouts of a session. A number without a unit means milliseconds.</summary>
    private static readonly HashSet<string> s_names = new(StringComparer.OrdinalIgnoreCase)
    {
        "statement_timeout",
        "lock_timeout",
        "transaction_timeout",
        "idle_session_timeout",
        "idle_in_transaction_session_timeout",
    };

    /// <summary>The known spelling if the listed value is the same time, and otherwise the listed value.</summary>
    internal static string Choose(string name, string? known, string listed) =>
        known is not null
        && s_names.Contains(name)
        && ToMilliseconds(known) is { } time
        && time == ToMilliseconds(listed)
            ? known
            : listed;

    private static long? ToMilliseconds(string value)
    {
        var unit = value.AsSpan().TrimStart("0123456789");
        var digits = value.AsSpan(..^unit.Length);

        // PostgreSQL reads a number with a leading zero as octal.
        if (digits is ['0', _, ..] || !int.TryParse(digits, CultureInfo.InvariantCulture, out var number))
            return null;
        return unit.Trim(' ') switch
        {
            "" or "ms" => number,
            "s" => number * TimeSpan.MillisecondsPerSecond,
            "min" => number * TimeSpan.MillisecondsPerMinute,
            "h" => number * TimeSpan.MillisecondsPerHour,
            "d" => number * TimeSpan.MillisecondsPerDay,
            _ => null,
        };
    }
}
