using Dcp.Wire;

namespace Dcp.Client;

/// <summary>The response to a simple query.</summary>
/// <param name="Columns">Empty for a command without rows.</param>
/// <param name="Rows">The values as text; null for NULL.</param>
/// <param name="Tag">The command's tag: <c>SHOW</c>, <c>PAUSE</c> ...</param>
public sealed record SimpleQueryResult(
    IReadOnlyList<FieldDescription> Columns,
    IReadOnlyList<string?[]> Rows,
    string Tag,
    IReadOnlyList<ErrorFields> Notices
)
{
    /// <summary>The rows as values by column name; NULL is empty.</summary>
    /// <exception cref="IOException">A row does not match its description.</exception>
    public List<Dictionary<string, string>> RowsByColumn() => [.. Rows.Select(ToDictionary)];

    private Dictionary<string, string> ToDictionary(string?[] row)
    {
        if (row.Length != Columns.Count)
            throw new IOException("data row does not match its row description");
        Dictionary<string, string> values = [];
        for (var i = 0; i < row.Length; i++)
            values[Columns[i].Name] = row[i] ?? "";
        return values;
    }
}
