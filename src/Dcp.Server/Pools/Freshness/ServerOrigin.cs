using System.Globalization;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>The database that a server has reached, and the defaults of its login.</summary>
/// <param name="StartTime">Its <see cref="HostInfo.StartTimeColumn"/>, which tells hosts apart.</param>
/// <param name="DatabaseId">The database's OID.</param>
/// <param name="SystemId">Null if the database does not tell.</param>
internal sealed record ServerOrigin(long StartTime, string DatabaseId, string? SystemId)
{
    internal const string Sql =
        $"SELECT {HostInfo.StartTimeColumn},oid FROM pg_catalog.pg_database "
        + "WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database();";

    internal const string SystemSql = "SELECT system_identifier FROM pg_catalog.pg_control_system();";

    /// <summary>A hash of the rows in pg_db_role_setting that apply to the login; null for none.</summary>
    internal string? Defaults { get; init; }

    /// <summary>The default of search_path, which PostgreSQL reports only from version 18 on.</summary>
    internal string? SearchPath { get; init; }

    /// <summary>
    /// The checksum of the columns with which another process has found the server up to date. Null once this process
    /// has seen the same, and for its own servers.
    /// </summary>
    internal string? InheritedColumns { get; init; }

    /// <summary>The database on one running host.</summary>
    internal (long StartTime, string DatabaseId) Instance => (StartTime, DatabaseId);

    /// <summary>Reads the responses to <see cref="Sql"/> and <see cref="SystemSql"/>. Null without the first.</summary>
    internal static ServerOrigin? Parse(IReadOnlyList<string?[]> rows) =>
        rows is [[var text, { } databaseId], ..] && long.TryParse(text, CultureInfo.InvariantCulture, out var startTime)
            ? new(startTime, databaseId, rows is [_, [var systemId], ..] ? systemId : null)
            : null;

    /// <summary>The other database is neither this one nor a physical copy, so its objects have other OIDs.</summary>
    internal bool HasOtherIdentity(ServerOrigin other) =>
        DatabaseId != other.DatabaseId
        || (SystemId is not null && other.SystemId is not null && SystemId != other.SystemId);
}
