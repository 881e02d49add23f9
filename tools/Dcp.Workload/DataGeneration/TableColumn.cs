namespace Dcp.Workload.DataGeneration;

/// <summary>A column as the database's catalog describes it.</summary>
/// <param name="Type">The catalog's type name, such as int4 or timestamptz; for a domain, its base type.</param>
/// <param name="SqlType">The declared type, as a cast would name it.</param>
/// <param name="TypeModifier">The encoded length or precision (atttypmod); -1 for none.</param>
/// <param name="IsGenerated">The database generates the value, as for a sequence, identity or random ID.</param>
/// <param name="EnumLabels">The labels, if the type is an enum.</param>
internal sealed record TableColumn(
    int Number,
    string Name,
    string Type,
    string SqlType,
    int TypeModifier,
    bool IsNotNull,
    bool IsGenerated,
    IReadOnlyList<string> EnumLabels,
    bool HasDefault = false
)
{
    /// <summary>The check constraints of the column's domains, as the database prints them.</summary>
    public IReadOnlyList<string> DomainChecks { get; init; } = [];

    /// <summary>Maximum length in characters; null if unlimited.</summary>
    public int? MaxLength => Type is "varchar" or "bpchar" && TypeModifier >= 4 ? TypeModifier - 4 : null;

    /// <summary>Maximum digits before the decimal point of a numeric.</summary>
    public int? IntegerDigits => Type == "numeric" && TypeModifier >= 4 ? ((TypeModifier - 4) >> 16) - Scale : null;

    /// <summary>Digits after the decimal point, stored as a signed number of 11 bits.</summary>
    public int Scale => Type == "numeric" && TypeModifier >= 4 ? (((TypeModifier - 4) & 0x7ff) ^ 0x400) - 0x400 : 2;
}
