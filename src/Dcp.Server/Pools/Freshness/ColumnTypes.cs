using System.Collections.Concurrent;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Notices that a column of a database has got another type or collation. PL/pgSQL keeps the old one for the life of a
/// backend. New and dropped columns and tables do not count. Any thread.
/// </summary>
internal sealed class ColumnTypes
{
    /// <summary>The last number includes the columns that are scanned in vain, as those of partitions.</summary>
    internal const string ChecksumSql =
        $"{CatalogQueries.SetupSql}SELECT sum(hashint8(k#t)),count(*),"
        + $"(SELECT reltuples::int8 FROM pg_class WHERE oid='pg_attribute'::regclass) FROM {Columns}";

    /// <summary>The database scans this many columns in about 5 ms.</summary>
    internal const int ManyColumns = 20_000;

    /// <summary>
    /// Names with their types. A variable may have a domain or an enum that no column has, so such a type counts as a
    /// column. A database without a function in PL/pgSQL needs no copy.
    /// </summary>
    private const string Columns =
        "(SELECT * FROM (SELECT hashname(relname)::int8*2147483648+hashname(attname) k,"
        + "(atttypid::int8*2147483648+atttypmod)#(CASE attcollation WHEN 100 THEN 0 ELSE attcollation::int8 END<<16) t "
        + "FROM pg_attribute JOIN pg_class c ON c.oid=attrelid WHERE attrelid>=16384 AND attnum>0 AND NOT attisdropped "
        + "AND relkind IN ('r','p','v','m','f','c') AND relpersistence<>'t' AND NOT relispartition UNION ALL "
        + "SELECT hashname(typname),oid::int8 FROM pg_type WHERE oid>=16384 AND typrelid=0 AND typarray<>0 "
        + "AND NOT pg_is_other_temp_schema(typnamespace) AND typnamespace<>pg_my_temp_schema()) a WHERE EXISTS(SELECT "
        + "FROM pg_proc WHERE oid>=16384 AND prolang=(SELECT oid FROM pg_language WHERE lanname='plpgsql'))) x";

    /// <summary>Hosts may differ for a long time, so each is compared only with itself.</summary>
    private readonly ConcurrentDictionary<(long, string), Reading> _readings = new();
    private CatalogMemory? _memory;
    private ColumnQuota? _quota;

    /// <summary>Servers that were opened before this time (timestamp) may have code for an old type.</summary>
    internal long ChangedAt { get; private set; } = long.MinValue;

    /// <summary>A read costs much more than a round trip.</summary>
    internal bool AreMany { get; private set; }

    /// <summary>The error of the last read.</summary>
    internal ErrorFields? LastError { get; private set; }

    /// <summary>The checksum at the last read of a server's host; null if there was none.</summary>
    internal string? FindChecksum(ServerOrigin origin) => _readings.GetValueOrDefault(origin.Instance)?.Checksum;

    /// <summary>This host's columns have not been read yet, although they can be.</summary>
    internal bool Lacks(OriginReading current) => LastError is null && FindChecksum(current.Origin) is null;

    /// <summary>Reads the columns of the server's host. One caller at a time, on the server's reactor.</summary>
    internal async Task ReadAsync(ServerConnection server, OriginReading current, bool isClientWaiting)
    {
        if (server.Pool.Refusals.Has(PoolRefusals.Columns))
            return;

        LastError = await UpdateAsync(server, current, isClientWaiting);
        _quota?.Set(CountKeptEntries());
        if (LastError is { IsTransient: false } refusal)
            server.Pool.Refusals.Add(PoolRefusals.Columns, refusal);
    }

    private static string GetRowsSql(long maxCount) =>
        $"{CatalogQueries.SetupSql}SELECT string_agg(concat_ws(' ',k,t,n),' ') "
        + $"FROM (SELECT k,t,count(*) n FROM {Columns} GROUP BY k,t LIMIT {maxCount}) y GROUP BY k%256";

    /// <summary>An entry has three numbers.</summary>
    private static int CountEntries(List<string?[]> rows) => rows.Sum(row => (row[0].AsSpan().Count(' ') + 1) / 3);

    private async Task<ErrorFields?> UpdateAsync(ServerConnection server, OriginReading current, bool isClientWaiting)
    {
        var last = _readings.GetValueOrDefault(current.Origin.Instance);
        var isCopyDue = last is { IsCopyPutOff: true } && !isClientWaiting;
        if (current.Snapshot is not null && current.Snapshot == last?.Snapshot && !isCopyDue)
            return null;

        var timeout = server.Pool.Settings.EffectiveConnectTimeout;
        var result = await CatalogReader.QueryAsync(server, ChecksumSql, timeout);
        if (result.Error is not null)
            return result.Error;

        var (columnCount, scannedCount) = result.Rows is [[_, var count, var scanned]]
            ? (CatalogQueries.ParseNumber(count), CatalogQueries.ParseNumber(scanned))
            : (0, 0);
        AreMany = columnCount > 0 && Math.Max(columnCount, scannedCount) >= ManyColumns;
        var checksum = result.FirstValue ?? "";
        var needsCopy = checksum != last?.Checksum || last.IsCopyPutOff;

        // A copy that has none to be compared with serves only later checks.
        var isPutOff = needsCopy && isClientWaiting && AreMany && last?.Copy is null;
        Reading reading = new(current.Snapshot, checksum, last?.Copy, isPutOff);
        if (needsCopy && !isPutOff)
        {
            // The new copy replaces the last one. A migration may add columns before they are read.
            (_quota ??= new(server.Pool.PoolSet.Memory)).Set(CountKeptEntries() - (last?.Copy?.EntryCount ?? 0));
            var maxCount = _quota.Take(columnCount + 100);
            result =
                columnCount == 0 || maxCount == 0
                    ? new()
                    : await CatalogReader.QueryAsync(server, GetRowsSql(maxCount), timeout);
            var isComplete = result.Error is null && CountEntries(result.Rows) < maxCount;
            reading = reading with { Copy = isComplete ? await CopyAsync(server, result.Rows, last) : null };
        }

        if (result.Error is { } error)
            return error;

        // Without room for both copies, every change counts.
        var hasChanged = last is not null && reading.Checksum != last.Checksum;
        if (hasChanged)
            server.Pool.Database.Schema.Taints.ExpireLayouts();
        if (hasChanged && (last!.Copy is null || reading.Copy is not { HasRetypedColumn: false }))
            ChangedAt = server.Reactor.Clock.GetTimestamp();
        _readings[current.Origin.Instance] = reading;
        if (last is null)
            ForgetUnusedHosts(server.Pool.Database, current.Origin);
        _memory?.Set(CountBytes());
        return null;
    }

    /// <summary>Null if memory is short.</summary>
    private async Task<ColumnCopy?> CopyAsync(ServerConnection server, List<string?[]> rows, Reading? last)
    {
        // An entry takes about 30 characters, and the copy needs little more memory than its text.
        var textLength = rows.Sum(row => (long)(row[0]?.Length ?? 0));
        ColumnCopy? copy = null;
        await CatalogReader.ComputeAsync((int)(textLength / 30), () =>
        {
            (_memory ??= new(server.Pool.PoolSet.Memory)).Reserve(CountBytes() + (textLength * 2 * sizeof(char)));
            copy = new(rows, last?.Copy);
        });
        return copy;
    }

    private long CountKeptEntries() => _readings.Values.Sum(reading => reading.Copy?.EntryCount ?? 0);

    private long CountBytes() => CountKeptEntries() * ColumnCopy.BytesPerEntry;

    /// <summary>Each restart of a host gives it another start time.</summary>
    private void ForgetUnusedHosts(Database database, ServerOrigin current)
    {
        var servers = database.Pools.All.SelectMany(pool => pool.Snapshot().Servers);
        var usedHosts = servers.Select(server => server.Origin ?? current).Select(origin => origin.Instance);
        foreach (var host in _readings.Keys.Except(usedHosts.Append(current.Instance)))
            _readings.TryRemove(host, out _);
    }

    private sealed record Reading(string? Snapshot, string Checksum, ColumnCopy? Copy, bool IsCopyPutOff);
}
