using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Knows how old a server's compiled PL/pgSQL can be. A backend that has not loaded the language is as good as a new
/// one, whatever columns have changed. On the server's reactor.
/// </summary>
internal sealed class CompiledCodeAge(ServerConnection server)
{
    /// <summary>No library is ever unloaded, so the answer is final.</summary>
    private bool _hasLoaded;

    /// <summary>The language defines its settings when it is loaded.</summary>
    internal static QueryPart Part { get; } =
        new(
            "PL/pgSQL query",
            "In a quiet database with many columns, more clients wait for a read of all columns.",
            "SELECT current_setting('plpgsql.print_strict_params',true) IS NULL"
        );

    /// <summary>The server has no code that was compiled before this time (timestamp). Any thread.</summary>
    internal long Since { get; private set; } = server.StartedAt;

    internal void OnTakenOver() => Since = long.MinValue;

    internal async Task AskAsync()
    {
        if (_hasLoaded || !server.IsUsable)
            return;

        var query = CatalogReader.CreatePartedQuery(server, () => server.Pool.Settings.EffectiveConnectTimeout);
        await query.RunAsync([Part]);
        if (query[Part] is ["t"])
            Since = query.StartedAt;
        _hasLoaded = query[Part] is ["f"];
    }
}
