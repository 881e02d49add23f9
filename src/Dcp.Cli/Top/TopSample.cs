namespace Dcp.Cli.Top;

/// <summary>The results of the SHOW commands at one moment. Immutable.</summary>
/// <param name="Timestamp">A timestamp of the reader's clock.</param>
internal sealed record TopSample(long Timestamp, IReadOnlyDictionary<string, IReadOnlyList<TopRow>> Tables)
{
    /// <summary>The rows of a table; empty if the console does not have it.</summary>
    internal IReadOnlyList<TopRow> this[string table] => Tables.GetValueOrDefault(table) ?? [];

    /// <summary>dcp's version, which SHOW VERSION prints after PgBouncer's version and a dot.</summary>
    internal string Version => this["VERSION"] is [var row, ..] ? row.Text("version").Split(" . ")[^1] : "";

    /// <summary>The row of a table with these values; null if there was none.</summary>
    internal TopRow? FindRow(string table, params ReadOnlySpan<(string Column, string Value)> key)
    {
        foreach (var row in this[table])
        {
            var matches = true;
            foreach (var (column, value) in key)
                matches &= row.Text(column) == value;
            if (matches)
                return row;
        }

        return null;
    }
}
