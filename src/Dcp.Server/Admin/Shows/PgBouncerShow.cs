namespace Dcp.Server.Admin.Shows;

/// <summary>A SHOW result in PgBouncer's form, without dcp's additional last column.</summary>
internal sealed class PgBouncerShow(Show inner) : Show(inner.Name, [.. inner.Columns.SkipLast(1)])
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context) =>
        (await inner.GetRowsAsync(context)).Select(row => row[..^1]);
}
