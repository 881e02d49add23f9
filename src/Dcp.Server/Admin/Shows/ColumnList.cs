using Dcp.Wire;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// Columns in short form: <c>name</c> is text, <c>name:i</c> int4, <c>name:q</c> int8, <c>name:n</c> numeric. Behind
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
            [var name, "i"] => FieldDescription.Int4(name),
            [var name, "q"] => FieldDescription.Int8(name),
            [var name, "n"] => new FieldDescription(name, NumericOid),
            var parts => FieldDescription.Text(parts[0]),
        };
}
