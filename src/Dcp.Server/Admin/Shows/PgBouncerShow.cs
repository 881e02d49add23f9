namespace Dcp.Server.Admin.Shows;

/// <summary>A show in PgBouncer's form, without dcp's additional last column.</summary>
internal sealed class PgBouncerShow(Show inner) : Show(inner.Name, [.. inner.Columns.SkipLast(1)])
{
    internal override async ValueTask<IEnumerable<string?[]>> RowsAsync(ConsoleContext context) =>
        (await inner.RowsAsync(context)).Select(row => row[..^1]);
}
