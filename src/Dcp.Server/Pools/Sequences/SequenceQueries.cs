using System.Globalization;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// The queries for a session's sequence values, on a server without pending replies. PostgreSQL reports an undefined
/// value only by an error. A DO block catches that, so the database logs nothing, but compiles the block each time.
/// </summary>
internal static class SequenceQueries
{
    /// <summary>Without PL/pgSQL, each sequence takes a round trip.</summary>
    private const int MaxSingleReads = 16;

    /// <summary>currval waits for ALTER SEQUENCE and TRUNCATE, even on sequences that are not in use.</summary>
    private const string LockTimeoutMs = "10";
    private const string SetupSql = $"SET LOCAL statement_timeout=0;SET LOCAL lock_timeout={LockTimeoutMs};";

    /// <summary>A block has no parameters, and each text would be another entry in pg_stat_statements.</summary>
    private const string OidsSetting = "dcp.sequences";

    /// <summary>nextval and setval lock their sequence until the transaction ends, even after a ROLLBACK TO.</summary>
    private const string LockedSql =
        "WITH l AS (SELECT relation,mode FROM pg_catalog.pg_locks WHERE pid=pg_catalog.pg_backend_pid()) "
        + "SELECT relation FROM l WHERE mode='RowExclusiveLock' "
        + "AND (SELECT relkind FROM pg_catalog.pg_class WHERE oid=relation)";

    private static readonly Statement s_select = OwnCall.Define(
        "sequence",
        $"SELECT pg_catalog.set_config('lock_timeout','{LockTimeoutMs}',true),"
            + "pg_catalog.lastval(),pg_catalog.currval($1),pg_catalog.to_regclass($2)::pg_catalog.oid,"
            + "pg_catalog.pg_relation_filenode($1)"
    );

    /// <summary>Sequences on the search path come first, for databases with a schema for each tenant.</summary>
    private static readonly string s_allOidsSql =
        "ARRAY(SELECT seqrelid FROM pg_catalog.pg_sequence "
        + $"ORDER BY pg_catalog.pg_table_is_visible(seqrelid) DESC LIMIT {SequenceSet.MaxCount + 1})";

    /// <summary>The block for all sequences, as an example for <c>dcp check</c>.</summary>
    internal static string SampleSql => SetupSql + FormatBlock(s_allOidsSql, mayCallSetval: false);

    /// <summary>The server can report that a value is undefined without failing its transaction.</summary>
    internal static bool CanCatchErrors(ServerConnection server) =>
        server.Dialect.HasNativeCatalog && !server.Pool.Sequences.RefusesDoBlocks;

    /// <summary>The server runs the prepared statements of this type and of <see cref="RelationQueries"/>.</summary>
    internal static bool CanPrepare(ServerConnection server) =>
        server.Dialect.HasNativeCatalog
        && !server.Pool.Refusals.Has(PoolRefusals.SetConfig)
        && !OwnTransaction.BeginsDeferred(server);

    /// <summary>Reads with a prepared statement. Null if a value is undefined, which the database then logs.</summary>
    /// <param name="relations">The result is also null unless each of these names means this relation.</param>
    internal static async Task<SequenceReading?> TrySelectAsync(
        ServerConnection server,
        uint[] oids,
        (RelationName Name, uint Oid)[] relations
    )
    {
        var calls = new OwnCall[Math.Max(oids.Length, relations.Length)];
        for (var i = 0; i < calls.Length; i++)
            calls[i] = new(s_select, i < oids.Length ? $"{oids[i]}" : null, relations.ElementAtOrDefault(i).Name?.Sql);

        if (await OwnCall.RunAndUndoAsync(server, calls) is not { } rows)
            return null;

        SequenceReading reading = new() { IsComplete = true };
        for (var i = 0; i < rows.Count; i++)
        {
            if (
                rows[i] is not [_, var last, var value, var relation, var file]
                || ObjectIds.ParseId(relation ?? "") != relations.ElementAtOrDefault(i).Oid
            )
                return null;

            reading.Values[SequenceSet.Lastval] = ParseValue(last);
            if (i < oids.Length)
                reading.Add(oids[i], ParseValue(value), ParseValue(file));
        }

        return reading;
    }

    /// <summary>Reads lastval and these sequences, of which any may be undefined.</summary>
    internal static async Task<SequenceReading> ReadAsync(ServerConnection server, SequenceSet set)
    {
        if (CanCatchErrors(server))
        {
            var result = set switch
            {
                { IsEmpty: true } => await RunBlockAsync(server, FormatLastvalBlock()),
                { IsListed: true } => await RunListBlockAsync(server, set),
                _ => await RunBlockAsync(server, FormatBlock(s_allOidsSql, set.MayCallSetval)),
            };
            if (result.Error?.SqlState is not ['4', '2', ..])
                return Parse(result);

            server.Pool.Sequences.RefusesDoBlocks = true;
        }

        return server.IsUsable ? await ReadSinglyAsync(server, set) : new();
    }

    /// <summary>
    /// Reads lastval and the sequences that the open transaction has locked. An older snapshot does not show the kind
    /// of a new relation, so that is tried too.
    /// </summary>
    internal static async Task<SequenceReading> ReadLockedAsync(ServerConnection server) =>
        Parse(await RunBlockAsync(server, FormatBlock($"ARRAY({LockedSql}<>'S' IS NOT TRUE)", mayCallSetval: true)));

    /// <summary>Reads the values of the open transaction, on a server that also has other clients' values.</summary>
    internal static async Task<SequenceReading> ReadTransactionAsync(ServerConnection server)
    {
        // Three other things lock a sequence too: lastval, which therefore runs after the list is made, a read of
        // pg_sequences, and a setval that leaves currval as it is.
        var block = FormatBlock(
            "a",
            mayCallSetval: false,
            $"a:=ARRAY({LockedSql}='S' "
                + "AND NOT EXISTS(SELECT FROM l WHERE relation='pg_catalog.pg_sequences'::pg_catalog.regclass));",
            "CONTINUE WHEN pg_catalog.pg_sequence_last_value(s) IS NULL;"
        );
        var reading = Parse(await RunBlockAsync(server, block));
        if (!reading.ExplainsLastval)
            reading.Values.Remove(SequenceSet.Lastval);

        reading.IsComplete = false;
        return reading;
    }

    private static async Task<SequenceReading> ReadSinglyAsync(ServerConnection server, SequenceSet set)
    {
        SequenceReading reading = new() { IsComplete = set.IsListed && set.Oids.Length <= MaxSingleReads };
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

        return reading;
    }

    private static async Task<ServerQueryResult> RunListBlockAsync(ServerConnection server, SequenceSet set)
    {
        var list = $"'{{{string.Join(',', set.Oids)}}}'";
        var block = FormatBlock($"pg_catalog.current_setting('{OidsSetting}')", set.MayCallSetval);
        ErrorFields? refusal = null;
        if (!server.Pool.Refusals.Has(PoolRefusals.SetConfig))
        {
            var first = await RunBlockAsync(
                server,
                $"SELECT pg_catalog.set_config('{OidsSetting}',{list},true);{block}"
            );
            if ((refusal = first.Error)?.SqlState != SqlState.InsufficientPrivilege)
                return first;
        }

        var result = await RunBlockAsync(server, FormatBlock(list, set.MayCallSetval));
        if (refusal is not null && result.Error is null)
            server.Pool.Refusals.Add(PoolRefusals.SetConfig, refusal);
        return result;
    }

    /// <summary>
    /// The block reports the number of sequences, and OID=value=file for each. INFO reaches dcp whatever
    /// client_min_messages is.
    /// </summary>
    private static string FormatBlock(string oidsSql, bool mayCallSetval, string firstSql = "", string skipSql = "") =>
        $"DO $$DECLARE s pg_catalog.oid;a pg_catalog.oid[];r pg_catalog.text;BEGIN {firstSql}"
        + "BEGIN r:=pg_catalog.concat(' 0=',pg_catalog.lastval());"
        + $"EXCEPTION WHEN SQLSTATE '55000' THEN {(mayCallSetval ? "NULL" : "RAISE INFO '0';RETURN")};"
        + $"WHEN OTHERS THEN r:=' 0=';END;a:={oidsSql};FOREACH s IN ARRAY a LOOP "
        + $"BEGIN {skipSql}r:=pg_catalog.concat(r,' ',s,'=',pg_catalog.currval(s));"
        + "BEGIN r:=pg_catalog.concat(r,'=',pg_catalog.pg_relation_filenode(s));"
        + "EXCEPTION WHEN insufficient_privilege THEN NULL;END;"
        + "EXCEPTION WHEN SQLSTATE '55000' THEN NULL;WHEN OTHERS THEN r:=pg_catalog.concat(r,' ',s,'=');END;END LOOP;"
        + "RAISE INFO '%',pg_catalog.concat(pg_catalog.cardinality(a),r);END$$";

    /// <summary>The database plans each expression of a block separately, and this has only one.</summary>
    private static string FormatLastvalBlock() =>
        "DO $$BEGIN RAISE INFO '0 0=%',pg_catalog.lastval();"
        + "EXCEPTION WHEN SQLSTATE '55000' THEN RAISE INFO '0';WHEN OTHERS THEN RAISE INFO '0 0=';END$$";

    private static async Task<ServerQueryResult> RunBlockAsync(ServerConnection server, string sql) =>
        server.CanRunQuery
            ? await ServerQuery.QueryAndUndoAsync(server, OwnTransaction.LiftTimeout(server, SetupSql + sql))
            : new() { Error = server.ConnectionLostError };

    private static SequenceReading Parse(ServerQueryResult result)
    {
        if (result.Error is not null || result.Info?.Split(' ') is not [var count, .. var pairs])
            return new();

        SequenceReading reading = new() { IsComplete = ParseValue(count) <= SequenceSet.MaxCount };
        foreach (var pair in pairs.Select(pair => pair.Split('=')))
            reading.Add(
                ObjectIds.ParseId(pair[0]),
                ParseValue(pair.ElementAtOrDefault(1)),
                ParseValue(pair.ElementAtOrDefault(2))
            );

        return reading;
    }

    private static long? ParseValue(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : null;
}
