using System.Globalization;

namespace Dcp.Cli.Top;

/// <summary>A row of a console result, by column name. A missing column reads as an empty text, or as 0.</summary>
internal sealed class TopRow(IReadOnlyDictionary<string, string?> values)
{
    internal string Text(string column) => values.GetValueOrDefault(column) ?? "";

    internal double Number(string column) =>
        double.TryParse(
            values.GetValueOrDefault(column),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    internal bool Has(string column) => values.GetValueOrDefault(column) is not null;
}
