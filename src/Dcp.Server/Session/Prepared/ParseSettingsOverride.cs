using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a session earlier settings for one Parse, within the client's batch. One query reads the present values, and
/// sets one setting for each row that is fetched: first to the earlier values, and after the Parse back again. The
/// settings are transaction-local, so an error also restores them.
/// </summary>
internal sealed class ParseSettingsOverride : ResponseRewriter
{
    private const string StatementName = "PGBOUNCER_settings";

    private readonly ServerConnection _server;
    private readonly int _settingCount;

    private ParseSettingsOverride(ServerConnection server, int count) => (_server, _settingCount) = (server, count);

    private static ReadOnlySpan<byte> StatementNameBytes => "PGBOUNCER_settings"u8;

    /// <summary>Sets these values, where null is the default, until <see cref="End"/>.</summary>
    internal static ParseSettingsOverride Begin(ServerConnection server, (string Name, string? Value)[] settings)
    {
        var names = string.Join(',', settings.Select(setting => Quote.Literal(setting.Name)));
        var parseValues = string.Join(
            ',',
            settings.Select(setting => setting.Value is { } value ? Quote.Literal(value) : "NULL")
        );
        var currentValues = string.Join(
            ',',
            settings.Select(setting => $"pg_catalog.current_setting({Quote.Literal(setting.Name)})")
        );
        ParseSettingsOverride settingsOverride = new(server, settings.Length);

        // A canceled batch may have left the statement.
        settingsOverride.SendClose(ObjectKind.Statement);
        FrontendMessages.WriteParse(
            server.Connection!,
            StatementName,
            $"SELECT pg_catalog.set_config(n,v,true) FROM ROWS FROM(pg_catalog.unnest(ARRAY[{names},{names}]),"
                + $"pg_catalog.unnest(ARRAY[{parseValues},{currentValues}])) s(n,v)"
        );
        settingsOverride.RecordSent(RequestKind.Parse);
        FrontendMessages.WriteBind(server.Connection!, StatementName, StatementName, [], [], []);
        settingsOverride.RecordSent(RequestKind.Bind);
        settingsOverride.SendClose(ObjectKind.Statement);
        settingsOverride.ApplyNextValues();
        return settingsOverride;
    }

    /// <summary>Restores the session's own values.</summary>
    internal void End()
    {
        ApplyNextValues();
        SendClose(ObjectKind.Portal);
    }

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body) =>
        ForwardError(client, body);

    internal override bool ShouldHide(BackendCode code, ReadOnlySpan<byte> body) => code == BackendCode.DataRow;

    private void ApplyNextValues()
    {
        FrontendMessages.WriteExecute(_server.Connection!, StatementNameBytes, _settingCount);
        RecordSent(RequestKind.Execute);
    }

    private void SendClose(ObjectKind kind)
    {
        FrontendMessages.WriteClose(_server.Connection!, kind, StatementNameBytes);
        RecordSent(RequestKind.Close);
    }

    private void RecordSent(RequestKind request) =>
        _server.Replies.OnSent(
            new PendingRequest
            {
                Kind = request,
                IsInternal = true,
                ResponseRewriter = this,
            }
        );
}
