using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The settings that decide which relation a name means. Null stands for the session's default.</summary>
internal sealed record NameScope(string? SearchPath, string? Role)
{
    internal static NameScope From(ParameterValues overrides) =>
        new(overrides[SettingNames.SearchPath], overrides[SettingNames.Role]);
}

/// <summary>The queries that lead from a relation's name to its sequences. They lock no user's relation.</summary>
internal static class RelationQueries
{
    private const string LookupSql = "pg_catalog.to_regclass($1)::pg_catalog.oid";

    private static readonly Statement s_inSession = OwnCall.Define("relation", $"SELECT {LookupSql}");

    private static readonly Statement s_inScope = OwnCall.Define(
        "scoped_relation",
        $"SELECT pg_catalog.set_config('search_path',$2,true),pg_catalog.set_config('role',$3,true),{LookupSql}"
    );

    /// <summary>to_regclass fails if the role may not use the schema, as after the end of a SET LOCAL ROLE.</summary>
    private static readonly Statement s_inSchema = OwnCall.Define(
        "qualified_relation",
        "SELECT (SELECT oid FROM pg_catalog.pg_class WHERE relname=$1 AND relnamespace=pg_catalog.to_regnamespace($2))"
    );

    /// <summary>The relation itself, its defaults, and its own or its partitioned table's identity columns.</summary>
    private static readonly Statement s_sequences = OwnCall.Define(
        "relation_sequences",
        "SELECT pg_catalog.string_agg(seqrelid::pg_catalog.text,' ') FROM pg_catalog.pg_sequence "
            + "WHERE seqrelid=ANY(ARRAY(SELECT $1::pg_catalog.oid UNION ALL "
            + "SELECT refobjid FROM pg_catalog.pg_depend WHERE classid='pg_catalog.pg_attrdef'::pg_catalog.regclass "
            + "AND objid=ANY(ARRAY(SELECT oid FROM pg_catalog.pg_attrdef WHERE adrelid=$1)) UNION ALL "
            + "SELECT objid FROM pg_catalog.pg_depend WHERE refclassid='pg_catalog.pg_class'::pg_catalog.regclass "
            + "AND refobjid IN ($1,pg_catalog.pg_partition_root($1)::pg_catalog.oid) AND deptype='i'))"
    );

    /// <summary>The relations that each name means in any of these scopes. Empty after an error.</summary>
    /// <param name="scopes">Empty for the session's present scope.</param>
    internal static async Task<ILookup<RelationName, uint>> ResolveAsync(
        ServerConnection server,
        IEnumerable<RelationName> names,
        NameScope[] scopes
    )
    {
        (RelationName Name, OwnCall Call)[] lookups =
        [
            .. from name in names.Distinct() from call in GetLookups(name, scopes) select (name, call),
        ];
        var rows = await OwnCall.RunAndUndoAsync(server, Array.ConvertAll(lookups, lookup => lookup.Call));
        return lookups
            .Zip(rows ?? [], (lookup, row) => (lookup.Name, Oid: ObjectIds.ParseId(row.LastOrDefault() ?? "")))
            .Where(found => found.Oid != 0)
            .Distinct()
            .ToLookup(found => found.Name, found => found.Oid);
    }

    /// <summary>The sequences that a relation has now; null after an error.</summary>
    internal static async Task<SequenceSet?> GetSequencesAsync(ServerConnection server, uint relationOid) =>
        await OwnCall.RunAndUndoAsync(server, [new(s_sequences, $"{relationOid}")]) is [[var oids]]
            ? new(Array.ConvertAll(oids?.Split(' ') ?? [], ObjectIds.ParseId))
            : null;

    private static OwnCall[] GetLookups(RelationName name, NameScope[] scopes) =>
        name.Schema is { } schema ? [new(s_inSchema, name.Name, Quote.Identifier(schema))]
        : scopes is [] ? [new(s_inSession, name.Sql)]
        : Array.ConvertAll(scopes, scope => new OwnCall(s_inScope, name.Sql, scope.SearchPath, scope.Role));
}
