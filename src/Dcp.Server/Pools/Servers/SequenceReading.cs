using System.Globalization;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The results of lastval and currval in a server's session.</summary>
internal sealed class SequenceReading
{
    /// <summary>Without PL/pgSQL, each sequence takes a round trip.</summary>
    private const int MaxSingleReads = 16;

    /// <summary>currval waits for ALTER SEQUENCE and TRUNCATE, even on sequences that are not in use.</summary>
    private const string SetupSql = "SET LOCAL statement_timeout=0;SET LOCAL lock_timeout=10;";

    /// <summary>
    /// nextval locks its sequence until the transaction ends. So do a read of pg_sequences and a setval that leaves
    /// currval as it is, which the other conditions exclude.
    /// </summary>
    private const string AdvancedInTransactionSql =
        "WITH l AS (SELECT relation,mode FROM pg_catalog.pg_locks WHERE pid=pg_catalog.pg_backend_pid()) "
        + "SELECT seqrelid FROM pg_catalog.pg_sequence JOIN l ON relation=seqrelid WHERE mode='RowExclusiveLock' "
        + "AND NOT EXISTS(SELECT FROM l WHERE relation='pg_catalog.pg_sequences'::pg_catalog.regclass)";

    /// <summary>
    /// The values by OID or <see cref="SequenceSet.Lastval"/>; null if one cannot be read. Undefined ones are missing.
    /// </summary>
    internal Dictionary<uint, long?> Values { get; } = [];

    /// <summary>False if a missing value may be defined all the same.</summary>
    internal bool IsComplete { get; private set; }

    /// <summary>The values that the session may have cached.</summary>
    internal SequenceCaching Caching { get; set; }

    /// <summary>The server can report that a value is undefined without failing its transaction.</summary>
    internal static bool CanCatchErrors(ServerConnection server) =>
        server.Dialect.HasNativeCatalog && !server.Pool.Sequences.RefusesDoBlocks;

    /// <summary>Sequences on the search path come first, for databases with a schema for each tenant.</summary>
    internal static string GetSql(SequenceSet set) =>
        FormatBlock(
            set.IsListed
                ? $"'{{{string.Join(',', set.Oids)}}}'::pg_catalog.oid[]"
                : "ARRAY(SELECT seqrelid FROM pg_catalog.pg_sequence "
                    + $"ORDER BY pg_catalog.pg_table_is_visible(seqrelid) DESC LIMIT {SequenceSet.MaxCount + 1})",
            set.MayCallSetval
        );

    /// <summary>Reads lastval and these sequences from a server without pending replies.</summary>
    internal static async Task<SequenceReading> ReadAsync(ServerConnection server, SequenceSet set)
    {
        if (
            CanCatchErrors(server)
            && set is { Oids: [var only], IsOpen: false }
            && await RunBlockAsync(server, FormatShortBlock(only)) is { IsComplete: true } both
        )
            return both;

        var reading = CanCatchErrors(server) && server.CanRunQuery ? await RunBlockAsync(server, GetSql(set)) : new();
        if (CanCatchErrors(server) || !server.IsUsable)
            return reading;

        var others = set.IsListed ? [] : server.Pool.Database.Schema.Effects.Sequences?.AllOids ?? [];
        foreach (var oid in set.Oids.Union(others).Take(MaxSingleReads).Prepend(SequenceSet.Lastval))
        {
            var call = oid == SequenceSet.Lastval ? "lastval()" : $"currval({oid}::pg_catalog.regclass)";
            var result = server.IsUsable ? await ServerQuery.QueryAsync(server, $"SELECT pg_catalog.{call}") : null;
            if (result?.Error?.SqlState != SqlState.ObjectNotInPrerequisiteState)
                reading.Values[oid] = ParseValue(result?.FirstValue);
            else if (oid == SequenceSet.Lastval && !set.MayCallSetval)
                return new() { IsComplete = true };
        }

        reading.IsComplete = set.IsListed && set.Oids.Length <= MaxSingleReads;
        return reading;
    }

    /// <summary>Reads the values of the open transaction, on a server that also has other clients' values.</summary>
    internal static async Task<SequenceReading> ReadTransactionAsync(ServerConnection server)
    {
        var reading = await RunBlockAsync(
            server,
            FormatBlock(
                "a",
                mayCallSetval: false,
                // This comes first, because lastval locks its sequence too.
                $"a:=ARRAY({AdvancedInTransactionSql});",
                "CONTINUE WHEN pg_catalog.pg_sequence_last_value(s) IS NULL;"
            )
        );
        if (!reading.ExplainsLastval)
            reading.Values.Remove(SequenceSet.Lastval);

        reading.IsComplete = false;
        return reading;
    }

    /// <summary>lastval has no value, or that of one of the sequences that were read.</summary>
    internal bool ExplainsLastval =>
        Values.GetValueOrDefault(SequenceSet.Lastval) is not { } last
        || Values.Values.Count(value => value == last) > 1;

    /// <summary>Adds a later reading of the same session, and returns the values that have changed since.</summary>
    internal Dictionary<uint, long?> Update(SequenceReading later)
    {
        Dictionary<uint, long?> changes = [];
        foreach (var (oid, value) in later.Values)
        {
            var wasDefined = Values.TryGetValue(oid, out var previous);
            if (previous != value || value is null)
                changes[oid] = wasDefined && previous is null ? null : value;

            Values[oid] = value;
        }

        // Another sequence may have reached the same number.
        if (later.Values.GetValueOrDefault(SequenceSet.Lastval) is { } last && changes.ContainsValue(last))
            changes[SequenceSet.Lastval] = last;

        return changes;
    }

    /// <summary>
    /// An undefined value is an error. The block catches it, so the database logs nothing. INFO reaches dcp whatever
    /// client_min_messages is.
    /// </summary>
    private static string FormatBlock(string oidsSql, bool mayCallSetval, string firstSql = "", string skipSql = "") =>
        SetupSql
        + $"DO $$DECLARE s pg_catalog.oid;a pg_catalog.oid[];r pg_catalog.text;BEGIN {firstSql}"
        + "BEGIN r:=pg_catalog.concat(' 0=',pg_catalog.lastval());"
        + $"EXCEPTION WHEN SQLSTATE '55000' THEN {(mayCallSetval ? "NULL" : "RAISE INFO '0';RETURN")};"
        + $"WHEN OTHERS THEN r:=' 0=';END;a:={oidsSql};FOREACH s IN ARRAY a LOOP "
        + $"BEGIN {skipSql}r:=pg_catalog.concat(r,' ',s,'=',pg_catalog.currval(s));"
        + "EXCEPTION WHEN SQLSTATE '55000' THEN NULL;WHEN OTHERS THEN r:=pg_catalog.concat(r,' ',s,'=');END;END LOOP;"
        + "RAISE INFO '%',pg_catalog.concat(pg_catalog.cardinality(a),r);END$$";

    /// <summary>The database plans each expression of a block anew. This has one, and reports all or nothing.</summary>
    private static string FormatShortBlock(uint oid) =>
        $"{SetupSql}DO $$BEGIN RAISE INFO '%',pg_catalog.concat('1 0=',pg_catalog.lastval(),' {oid}=',"
        + $"pg_catalog.currval('{oid}'));EXCEPTION WHEN OTHERS THEN END$$";

    private static async Task<SequenceReading> RunBlockAsync(ServerConnection server, string sql)
    {
        var result = await ServerQuery.QueryAndUndoAsync(server, sql);
        server.Pool.Sequences.RefusesDoBlocks |= result.Error?.SqlState is ['4', '2', ..];
        if (result.Error is not null || result.Info?.Split(' ') is not [var count, .. var pairs])
            return new();

        SequenceReading reading = new() { IsComplete = ParseValue(count) <= SequenceSet.MaxCount };
        foreach (var pair in pairs.Select(pair => pair.Split('=')))
            reading.Values[ObjectIds.ParseId(pair[0])] = ParseValue(pair[^1]);

        return reading;
    }

    private static long? ParseValue(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : null;
}
