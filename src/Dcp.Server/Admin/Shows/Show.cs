using System.Globalization;
using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>One <c>SHOW</c> command. Stateless: one object serves all clients.</summary>
internal abstract class Show(string name)
{
    /// <summary>The word after SHOW, in capitals.</summary>
    internal string Name => name;

    /// <summary>The console's columns, for the manual.</summary>
    internal abstract IEnumerable<(string Name, string Description)> Columns { get; }

    /// <summary>Sends the result. On the session's reactor.</summary>
    internal abstract Task RunAsync(ConsoleContext context);

    internal static string YesNo(bool flag) => flag ? "yes" : "no";

    internal static long WholeSeconds(TimeSpan time) => (long)time.TotalSeconds;

    /// <summary>The part of a time below one second, in microseconds.</summary>
    internal static long MicrosecondsPart(TimeSpan time) =>
        time.Ticks % TimeSpan.TicksPerSecond / TimeSpan.TicksPerMicrosecond;

    /// <summary>Unlike an interpolated string, this allocates nothing for a small number.</summary>
    internal static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>A date and time in UTC, as in the log.</summary>
    internal static string? FormatTime(DateTimeOffset? time) =>
        time is { UtcDateTime: var utc }
            ? string.Concat(utc.ToString("u", CultureInfo.InvariantCulture).AsSpan(..^1), " UTC")
            : null;

    internal static IEnumerable<Pool> SortPools(IEnumerable<Pool> pools) =>
        pools
            .OrderBy(pool => pool.Database.Name, StringComparer.Ordinal)
            .ThenBy(pool => pool.User.Name, StringComparer.Ordinal);
}

/// <summary>A <c>SHOW</c> command with a table of columns, and the functions that declare those columns.</summary>
internal abstract class Show<TRow>(string name, Table<TRow> table) : Show(name)
{
    internal override IEnumerable<(string Name, string Description)> Columns =>
        table.ConsoleColumns.Select(column => (column.Name, column.Description));

    internal override async Task RunAsync(ConsoleContext context) =>
        await context.CompleteAsync(table, await GetRowsAsync(context));

    /// <summary>Returns the rows in their order.</summary>
    private protected virtual ValueTask<IEnumerable<TRow>> GetRowsAsync(ConsoleContext context) =>
        new(GetRows(context));

    /// <summary>Returns the rows, if they need no async work.</summary>
    private protected virtual IEnumerable<TRow> GetRows(ConsoleContext context) => [];

    private protected static Column<TRow> Text(string name, Func<TRow, string?> get) => Text(name, "", get);

    private protected static Column<TRow> Text(string name, string description, Func<TRow, string?> get) =>
        new(name, ColumnType.Text, description, get);

    private protected static Column<TRow> Int4(string name, Func<TRow, long?> get) => Int4(name, "", get);

    /// <summary>A value that is too large for int4 is shown as the largest int4.</summary>
    private protected static Column<TRow> Int4(string name, string description, Func<TRow, long?> get) =>
        new(name, ColumnType.Int4, description, row => get(row) is { } n ? Format(Math.Min(n, int.MaxValue)) : null);

    private protected static Column<TRow> Int8(string name, Func<TRow, long?> get) => Int8(name, "", get);

    private protected static Column<TRow> Int8(string name, string description, Func<TRow, long?> get) =>
        new(name, ColumnType.Int8, description, row => get(row) is { } n ? Format(n) : null);

    private protected static Column<TRow> Numeric(string name, Func<TRow, string?> get) => Numeric(name, "", get);

    /// <param name="get">Returns the number as text, with the digits that the column needs.</param>
    private protected static Column<TRow> Numeric(string name, string description, Func<TRow, string?> get) =>
        new(name, ColumnType.Numeric, description, get);

    private protected static Column<TRow> Flag(string name, Func<TRow, bool> get) => Flag(name, "", get);

    private protected static Column<TRow> Flag(string name, string description, Func<TRow, bool> get) =>
        new(name, ColumnType.Flag, description, row => get(row) ? "1" : "0");

    /// <summary>The two columns that name a pool.</summary>
    private protected static Table<TRow> PoolName(Func<TRow, Pool> getPool) =>
        [
            Text("database", "database entry", row => getPool(row).Database.Name),
            Text("user", "user that logs in to the database", row => getPool(row).User.Name),
        ];
}
