using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Asks what a login of one role would find now. On the server's reactor.</summary>
internal sealed class OriginReader(string user)
{
    /// <summary>txid_current_if_assigned and int84div, which guard a pipelined read.</summary>
    private const string TransactionIdOid = "3348",
        DivisionOid = "1277";

    private static readonly QueryPart s_snapshot = new(
        "snapshot query",
        "dcp's checks cost more in a quiet database.",
        $"SELECT {CatalogQueries.SnapshotColumn}"
    );

    /// <summary>The statements after this one run with the user's path.</summary>
    private static readonly QueryPart s_searchPath = new(
        "search_path query",
        "dcp refuses more code that continues after a RESET.",
        "SET LOCAL search_path TO DEFAULT;SELECT pg_catalog.current_setting('search_path')"
    );

    private static readonly QueryPart s_reloadTime = new(
        "reload time query",
        "After a changed default, connected clients may keep a value from before a reload of the database.",
        "SELECT (date_part('epoch',pg_conf_load_time())*1000)::int8"
    );

    private readonly QueryPart _role = new(
        "origin query",
        "Changed defaults and a locked role go unnoticed for longer.",
        "SELECT (SELECT sum(hashtext(concat(setdatabase,' ',setrole,setconfig))) FROM pg_db_role_setting "
            + "WHERE setdatabase IN (0,d.oid) AND setrole IN (0,r.oid)),rolcanlogin AND datallowconn "
            + "AND has_database_privilege(r.oid,d.oid,'CONNECT'),rolvaliduntil<=now(),"
            + $"has_function_privilege({ObjectIds.SetConfigOid}::oid,'EXECUTE'),"
            + $"has_function_privilege('public',{TransactionIdOid}::oid,'EXECUTE') "
            + $"AND has_function_privilege('public',{DivisionOid}::oid,'EXECUTE') "
            + $"FROM pg_database d LEFT JOIN pg_roles r ON rolname={Quote.Literal(user)} "
            + "WHERE datname=current_database()"
    );

    private OriginReading? _last;

    /// <summary>The parts that follow those of the <see cref="HostQuery"/>.</summary>
    internal QueryPart[] Parts => [s_snapshot, s_reloadTime, _role, s_searchPath];

    /// <summary>Null if the database does not tell, or the server is lost.</summary>
    /// <param name="knownSnapshot">The server's transaction snapshot, if it has just been read.</param>
    internal async Task<OriginReading?> ReadAsync(ServerConnection server, string? knownSnapshot = null)
    {
        // Nothing was written on that host.
        if (
            knownSnapshot is not null
            && _last is { } last
            && (last.Snapshot, last.Origin.Instance) == (knownSnapshot, server.Origin?.Instance)
        )
            return last;

        var query = CatalogReader.CreatePartedQuery(server, () => server.Pool.Settings.EffectiveConnectTimeout);
        if (
            server.IsUsable
            && query.FindRefusal(HostQuery.StartTime) is null
            && query.FindRefusal(HostQuery.Database) is null
        )
            await query.RunAsync([.. HostQuery.IdentityParts, .. Parts]);
        return Read(query);
    }

    /// <summary>Null if the database has not told.</summary>
    internal OriginReading? Read(PartedQuery query)
    {
        var origin = ServerOrigin.From(
            HostQuery.ParseStartTime(query),
            query[HostQuery.Database]?[0],
            query[HostQuery.SystemId]?[0]
        );
        if (origin is null || query.HasMissed(Parts))
            return null;

        var role = query[_role];
        return _last = new(
            origin with
            {
                Defaults = role?[0],
                SearchPath = query[s_searchPath]?[0],
            },
            query[s_snapshot]?[0],
            CatalogQueries.ParseNumber(query[s_reloadTime]?[0])
        )
        {
            IsLocked = role is [_, "f", ..],
            HasPasswordExpired = role is [_, _, "t", ..],
            LacksSetConfig = role is [_, _, _, "f", ..],
            AllowsGuard = role is [_, _, _, _, "t"],
        };
    }
}

/// <param name="Snapshot">The transaction snapshot of a primary, which changes with each write.</param>
/// <param name="ConfigLoadedAt">The time of the host's last reload, in milliseconds; 0 if it does not tell.</param>
internal sealed record OriginReading(ServerOrigin Origin, string? Snapshot, long ConfigLoadedAt)
{
    /// <summary>The catalog says that the role cannot log in.</summary>
    internal bool IsLocked { get; init; }

    /// <summary>The role can still log in without a password.</summary>
    internal bool HasPasswordExpired { get; init; }

    internal bool LacksSetConfig { get; init; }

    /// <summary>Every role may call the functions that guard a pipelined read.</summary>
    internal bool AllowsGuard { get; init; }
}
