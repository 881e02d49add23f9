using Dcp.Wire;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// Columns in short form: <c>name:int4</c>, <c>name:int8</c>, <c>name:numeric</c>, or <c>name</c> for text. Behind
/// <c> = </c> comes the column's description for the manual.
/// </summary>
internal static class ColumnList
{
    private const int NumericOid = 1700;
    private const string DescriptionSeparator = " = ";

    internal static IReadOnlyList<FieldDescription> Parse(params string[] columns) => [.. columns.Select(ParseColumn)];

    /// <summary>Returns the column's description; empty if it has none.</summary>
    internal static string GetDescription(string column) =>
        string.Join(DescriptionSeparator, column.Split(DescriptionSeparator)[1..]);

    private static FieldDescription ParseColumn(string text) =>
        text.Split(DescriptionSeparator)[0].Split(':') switch
        {
            [var name, "int4"] => FieldDescription.Int4(name),
            [var name, "int8"] => FieldDescription.Int8(name),
            [var name, "numeric"] => new FieldDescription(name, NumericOid),
            [var name] => FieldDescription.Text(name),
            _ => throw new ArgumentException($"unknown column type in '{text}'", nameof(text)),
        };
}
