using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads;

/// <summary>A workload argument: an integer in a range, a boolean, or text.</summary>
internal sealed class WorkloadArgument
{
    /// <summary>
    /// A flag that all workloads share. It disables prepared statements, for a pooler in transaction mode.
    /// </summary>
    public const string TransactionPooling = "txn_pooling";

    private readonly Func<string, string?> _read;

    private WorkloadArgument(
        string name,
        string? whenMissing,
        string allowed,
        string meaning,
        Func<string, string?> read
    )
    {
        Name = name;
        Default = whenMissing;
        Allowed = allowed;
        Meaning = meaning;
        _read = read;
    }

    public string Name { get; }

    /// <summary>Default value; null if the argument is required.</summary>
    public string? Default { get; }

    /// <summary>Describes the allowed values, for error messages and listings.</summary>
    public string Allowed { get; }

    public string Meaning { get; }

    public bool IsFlag { get; private init; }

    public bool IsNumber { get; private init; }

    /// <summary>An integer from <paramref name="minimum"/> to <paramref name="maximum"/>.</summary>
    public static WorkloadArgument Number(string name, long whenMissing, long minimum, long maximum, string meaning) =>
        new(name, Format(whenMissing), $"{minimum} to {maximum}", meaning, text =>
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            && value >= minimum
            && value <= maximum
                ? Format(value)
                : null
        )
        {
            IsNumber = true,
        };

    public static WorkloadArgument Flag(string name, string meaning, bool whenMissing = false) =>
        new(name, whenMissing ? "true" : "false", "true or false", meaning, text => text.ToUpperInvariant() switch
            {
                "TRUE" or "1" => "true",
                "FALSE" or "0" => "false",
                _ => null,
            }) { IsFlag = true };

    /// <summary>Accepts any text. The argument is required if <paramref name="whenMissing"/> is null.</summary>
    public static WorkloadArgument Text(string name, string? whenMissing, string meaning) =>
        new(name, whenMissing, "any text or number", meaning, text => text);

    /// <summary>Parses a value as written in JSON.</summary>
    /// <returns>The normalized value, as it appears in results.</returns>
    /// <exception cref="BadInputException">The value is invalid or out of range.</exception>
    public string Read(string text) =>
        _read(text) ?? throw new BadInputException($"argument {Name}: '{text}' is invalid; expected {Allowed}");

    private static string Format(long value) => value.ToString(CultureInfo.InvariantCulture);
}
