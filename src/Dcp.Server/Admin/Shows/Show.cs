using Dcp.Wire;

namespace Dcp.Server.Admin.Shows;

/// <summary>One <c>SHOW</c> command, with its columns and rows. Stateless: one object serves all clients.</summary>
internal abstract class Show(string name, IReadOnlyList<FieldDescription> columns)
{
    private protected Show(string name, params string[] columns)
        : this(name, ColumnList.Parse(columns)) => ColumnDescriptions = [.. columns.Select(ColumnList.GetDescription)];

    /// <summary>The word after SHOW, in capitals.</summary>
    internal string Name => name;

    internal IReadOnlyList<FieldDescription> Columns => columns;

    /// <summary>The description of each column, for the manual.</summary>
    internal IReadOnlyList<string> ColumnDescriptions { get; } = [];

    /// <summary>
    /// The rows in their order. A cell is a text in the format of its column's type, or null. On the session's reactor.
    /// </summary>
    internal virtual ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context) => new(GetRows(context));

    /// <summary>Returns the rows, if they need no async work.</summary>
    private protected virtual IEnumerable<string?[]> GetRows(ConsoleContext context) => [];
}
