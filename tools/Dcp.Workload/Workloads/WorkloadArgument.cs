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

    private readonly Func<string, string?> _parse;

    private WorkloadArgument(
        string name,
        string? defaultValue,
        string allowed,
        string description,
        Func<string, string?> parse
    )
    {
        Name = name;
        Default = defaultValue;
        AllowedValues = allowed;
        Description = description;
        _parse = parse;
    }

    public string Name { get; }

    /// <summary>Default value; null if the argument is required.</summary>
    public string? Default { get; }

    /// <summary>Describes the allowed values, for error messages and listings.</summary>
    public string AllowedValues { get; }

    public string Description { get; }

    public bool IsFlag { get; private init; }

    public bool IsNumber { get; private init; }

    /// <summary>An integer from <paramref name="minimum"/> to <paramref name="maximum"/>.</summary>
    public static WorkloadArgument Number(
        string name,
        long defaultValue,
        long minimum,
        long maximum,
        string description
    ) =>
        new(name, Format(defaultValue), $"{minimum} to {maximum}", description, text =>
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            && value >= minimum
            && value <= maximum
                ? Format(value)
                : null
        )
        {
            IsNumber = true,
        };

    public static WorkloadArgument Flag(string name, string description, bool defaultValue = false) =>
        new(name, defaultValue ? "true" : "false", "true or false", description, text => text.ToUpperInvariant() switch
            {
                "TRUE" or "1" => "true",
                "FALSE" or "0" => "false",
                _ => null,
            }) { IsFlag = true };

    /// <summary>Accepts any text. The argument is required if <paramref name="defaultValue"/> is null.</summary>
    public static WorkloadArgument Text(string name, string? defaultValue, string description) =>
        new(name, defaultValue, "any text or number", description, text => text);

    /// <summary>Parses a value as written in JSON.</summary>
    /// <returns>The normalized value, as it appears in results.</returns>
    /// <exception cref="BadInputException">The value is invalid or out of range.</exception>
    public string Parse(string text) =>
        _parse(text) ?? throw new BadInputException($"argument {Name}: '{text}' is invalid; expected {AllowedValues}");

    private static string Format(long value) => value.ToString(CultureInfo.InvariantCulture);
}
