using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a session earlier settings for one Parse, within the client's batch. One query reads the present values, and
/// sets one setting for each row that is fetched: first to the earlier values, and after the Parse back again. An error
/// undoes them too, as they are local to the transaction.
/// </summary>
internal sealed class EarlierSettings : Rewording
{
    private const string Name = "PGBOUNCER_settings";

    private readonly ServerConnection _server;
    private readonly int _count;

    private EarlierSettings(ServerConnection server, int count) => (_server, _count) = (server, count);

    private static ReadOnlySpan<byte> RawName => "PGBOUNCER_settings"u8;

    /// <summary>Sets these values, where null is the default, until <see cref="End"/>.</summary>
    internal static EarlierSettings Begin(ServerConnection server, (string Name, string? Value)[] settings)
    {
        var names = string.Join(',', settings.Select(setting => Quote.Text(setting.Name)));
        var earlier = string.Join(',', settings.Select(setting => setting.Value is { } v ? Quote.Text(v) : "NULL"));
        var present = string.Join(',', settings.Select(one => $"pg_catalog.current_setting({Quote.Text(one.Name)})"));
        EarlierSettings change = new(server, settings.Length);

        // A canceled batch may have left the statement.
        change.Close(ObjectKind.Statement);
        FrontendMessages.WriteParse(
            server.Connection!,
            Name,
            $"SELECT pg_catalog.set_config(n,v,true) FROM ROWS FROM(pg_catalog.unnest(ARRAY[{names},{names}]),"
                + $"pg_catalog.unnest(ARRAY[{earlier},{present}])) s(n,v)"
        );
        change.Sent(Request.Parse);
        FrontendMessages.WriteBind(server.Connection!, Name, Name, [], [], []);
        change.Sent(Request.Bind);
        change.Close(ObjectKind.Statement);
        change.Fetch();
        return change;
    }

    /// <summary>Restores the session's own values.</summary>
    internal void End()
    {
        Fetch();
        Close(ObjectKind.Portal);
    }

    internal override bool WriteError(Connection client, Request failed, ReadOnlySpan<byte> body) => Pass(client, body);

    internal override bool Hides(BackendCode code, ReadOnlySpan<byte> body) => code == BackendCode.DataRow;

    private void Fetch()
    {
        FrontendMessages.WriteExecute(_server.Connection!, RawName, _count);
        Sent(Request.Execute);
    }

    private void Close(ObjectKind kind)
    {
        FrontendMessages.WriteClose(_server.Connection!, kind, RawName);
        Sent(Request.Close);
    }

    private void Sent(Request request) =>
        _server.Replies.Sent(
            new PendingRequest
            {
                Request = request,
                IsHidden = true,
                Rewording = this,
            }
        );
}
