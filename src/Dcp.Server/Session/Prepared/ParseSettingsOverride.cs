using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a session earlier settings for one Parse, within the client's batch. One query reads the present values, and
/// sets one setting for each row that is fetched: first to the earlier values, and after the Parse back again. The
/// settings are transaction-local, so an error also restores them.
/// </summary>
internal sealed class ParseSettingsOverride : InlineSettingsQuery
{
    private readonly int _settingCount;

    /// <summary>Sets these values, where null is the default, until <see cref="End"/>.</summary>
    internal ParseSettingsOverride(ServerConnection server, (string Name, string? Value)[] settings)
        : base(server)
    {
        _settingCount = settings.Length;
        var names = string.Join(',', settings.Select(setting => Quote.Literal(setting.Name)));
        var parseValues = string.Join(
            ',',
            settings.Select(setting => setting.Value is { } value ? Quote.Literal(value) : "NULL")
        );
        var currentValues = FormatCurrentValues(settings.Select(setting => setting.Name));
        OpenPortal(
            $"SELECT pg_catalog.set_config(n,v,true) FROM ROWS FROM(pg_catalog.unnest(ARRAY[{names},{names}]),"
                + $"pg_catalog.unnest(ARRAY[{parseValues},{currentValues}])) s(n,v)"
        );
        Fetch(_settingCount);
    }

    /// <summary>Restores the session's own values.</summary>
    internal void End()
    {
        Fetch(_settingCount);
        ClosePortal();
    }
}
