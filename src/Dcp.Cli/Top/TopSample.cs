namespace Dcp.Cli.Top;

/// <summary>The console's answers at one moment. Immutable.</summary>
/// <param name="At">A timestamp of the reader's clock.</param>
internal sealed record TopSample(long At, IReadOnlyDictionary<string, IReadOnlyList<TopRow>> Tables)
{
    /// <summary>The rows of a table; empty if the console does not have it.</summary>
    internal IReadOnlyList<TopRow> this[string show] => Tables.GetValueOrDefault(show) ?? [];

    /// <summary>dcp's own version. It follows PgBouncer's after a dot.</summary>
    internal string Version => this["VERSION"] is [var row, ..] ? row.Text("version").Split(" . ")[^1] : "";

    /// <summary>The row of a table with these values; null if there was none.</summary>
    internal TopRow? Find(string show, params ReadOnlySpan<(string Column, string Value)> key)
    {
        foreach (var row in this[show])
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
