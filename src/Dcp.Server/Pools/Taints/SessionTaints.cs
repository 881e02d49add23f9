namespace Dcp.Server.Pools;

/// <summary>
/// Finds the taints that a client in session pooling has left. dcp does not follow its calls, so it asks the server. It
/// reads the catalog only if a client or a function sets a custom setting at all.
/// </summary>
internal static class SessionTaints
{
    /// <summary>A column that says whether a function may set a custom setting.</summary>
    internal const string HasDefiningCodeColumn =
        "EXISTS(SELECT FROM pg_proc WHERE oid>=16384 AND prosrc~*"
        + "'set_config|[[:<:]]set[[:space:]]+((local|session)[[:space:]]+)?[a-z0-9_\"]+[.]')";

    /// <summary>PL/pgSQL defines its settings when a backend first uses it.</summary>
    private const string LacksPlpgsqlSql =
        "SELECT pg_catalog.current_setting('plpgsql.variable_conflict',true) IS NULL";

    /// <summary>For a server that was reset after its client. False if the taints are unknown.</summary>
    internal static async ValueTask<bool> RecordAsync(ServerConnection server)
    {
        var schema = server.Pool.Database.Schema;
        if (
            (server.Taints.HasDefinedSettings || schema.Taints.HasDefiningCode)
            && schema.IsRefreshDue(server.Pool, server.Reactor.Now)
            && !await schema.RefreshAsync(server)
        )
            return false;

        await RecordLayoutAsync(server, schema.Taints.Layouts);
        return schema.Taints is not { HasDefiningCode: true, TestedSettings: [_, ..] names }
            || await TaintProbe.RecordEmptyAsync(server, names);
    }

    /// <summary>A session may have used any path, but only PL/pgSQL keeps a row type.</summary>
    private static async ValueTask RecordLayoutAsync(ServerConnection server, RowLayouts? layouts)
    {
        var timeout = server.Pool.Settings.EffectiveConnectTimeout;
        var isBlank =
            layouts is { ConstantSettings: [] }
            && await CatalogReader.QueryAsync(server, LacksPlpgsqlSql, timeout) is { Error: null, FirstValue: "t" };
        server.Taints.TrackLayouts(isBlank ? layouts : null);
    }
}
