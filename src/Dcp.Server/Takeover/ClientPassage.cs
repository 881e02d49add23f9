using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Takeover;

/// <summary>A client on its way between processes.</summary>
/// <param name="Input">Data from the client that was not read yet.</param>
/// <param name="Server">The client's server, or null.</param>
internal sealed record ClientPassage(TakenClient Client, byte[] Input, ServerPassage? Server)
{
    /// <summary>Describes a client. On its reactor, while its connection is being handed over.</summary>
    internal static TakenClient Of(ClientSession session)
    {
        var host = session.Host;
        var mine = session.Statements?.Mine;
        return new TakenClient
        {
            Address = session.Connection.RemoteEndPoint as IPEndPoint,
            CertificateName = session.Identity.CertificateName,
            Principal = session.Identity.Principal,
            Database = session.DatabaseName,
            User = session.UserName,
            Requested = session.StartupValues?.Values.Items.ToArray() ?? session.Identity.Requested,
            Parameters = session.Parameters,
            Chosen = [.. session.Parameters.Names.Where(name => session.Overrides[name] is not null)],
            Defined = [.. session.Pool!.Database.Effects.Custom.NamesOf(session.DefinedNames)],
            AtLogin = session.AtLogin.Overrides.WithAll(session.AtLogin.Reported),
            Prepared = session.Prepared.All,
            CancelKey = session.CancelKey.Value,
            CancelTail = session.CancelKey.Tail,
            Age = session.Reactor.Elapsed(session.ConnectedAt, session.Reactor.Now),
            Secret = host.Catalog.Config.Secrets.Find(session.UserName) is null
                ? session.Pool!.Database.Learned(session.UserName)?.Text
                : null,
            Keys = session.Identity.Keys,
            Statements = mine is null
                ? []
                : [.. mine.All.Select(named => (named.Name, named.Statement.Body, named.Statement.Scope))],
            Unnamed = mine is { KeepsUnnamed: true } ? mine.Unnamed.ToArray() : null,
        };
    }

    internal void Write(TransferWriter to)
    {
        to.Text(Client.Database);
        to.Text(Client.User);
        to.Pairs(Client.Requested);
        to.Pairs(Client.Parameters.Items.ToArray());
        to.Pairs(Client.AtLogin.Items.ToArray());
        to.Pairs([.. Client.Prepared.Select(text => KeyValuePair.Create(text.Name, text.Sql))]);
        to.Number((long)Client.CancelKey);
        to.Bytes(Client.CancelTail);
        to.Number(Client.Age.Ticks);
        to.Text(Client.Secret);
        to.Bytes(Client.Keys is null ? [] : Client.Keys.ClientKey);
        to.Bytes(Client.Keys is null ? [] : Client.Keys.ServerKey);
        to.Number(Client.Statements.Count);
        foreach (var (name, body, scope) in Client.Statements)
        {
            to.Bytes(name);
            to.Bytes(body);
            to.Text(scope);
        }

        to.Number(Client.Unnamed is null ? 0 : 1);
        if (Client.Unnamed is not null)
            to.Bytes(Client.Unnamed);
        to.Bytes(Input);
        to.Number(Server is null ? 0 : 1);
        Server?.Write(to);
    }

    /// <summary>
    /// Writes facts that were added to the description later, at the end of the message: an older process does not read
    /// that far.
    /// </summary>
    internal static void WriteMore(TransferWriter to, TakenClient client)
    {
        to.Text(client.Address?.ToString());
        to.Text(client.CertificateName);
        to.Text(client.Principal);
        to.Text(string.Join('\0', client.Chosen ?? []));
        to.Text(string.Join('\0', client.Defined));
        foreach (var text in client.Prepared)
            to.Pairs(text.Scope);
    }

    internal static TakenClient ReadMore(ref TransferReader from, TakenClient client)
    {
        client = client with
        {
            Address = !from.IsAtEnd && IPEndPoint.TryParse(from.OptionalText() ?? "", out var address) ? address : null,
            CertificateName = from.IsAtEnd ? null : from.OptionalText(),
            Principal = from.IsAtEnd ? null : from.OptionalText(),
            Chosen = from.IsAtEnd ? null : from.Text().Split('\0'),
            Defined = from.IsAtEnd ? [] : from.Text().Split('\0'),
        };

        // An older process prepared each statement again with the client's present settings.
        List<PreparedText> prepared = [];
        foreach (var text in client.Prepared)
        {
            var scope = from.IsAtEnd
                ? client.Parameters.Where(PreparedText.DependsOn).Items.ToArray()
                : [.. from.Pairs()];
            prepared.Add(text with { Scope = scope, IsPortable = true });
        }

        return client with
        {
            Prepared = prepared,
        };
    }

    internal static ClientPassage Read(ref TransferReader from)
    {
        TakenClient client = new()
        {
            Database = from.Text(),
            User = from.Text(),
            Requested = from.Pairs(),
            Parameters = ParameterValues.Of(from.Pairs()),
            AtLogin = ParameterValues.Of(from.Pairs()),
            Prepared = [.. from.Pairs().Select(pair => PreparedText.Of(pair.Key, pair.Value, []))],
            CancelKey = (ulong)from.Number(),
            CancelTail = from.Bytes().ToArray(),
            Age = TimeSpan.FromTicks(from.Number()),
            Secret = from.OptionalText(),
            Keys = ReadKeys(from.Bytes(), from.Bytes()),
            Statements = ReadStatements(ref from),
            Unnamed = from.Number() == 0 ? null : from.Bytes().ToArray(),
        };
        return new ClientPassage(
            client,
            from.Bytes().ToArray(),
            from.Number() == 0 ? null : ServerPassage.Read(ref from)
        );
    }

    private static ScramKeys? ReadKeys(ReadOnlySpan<byte> client, ReadOnlySpan<byte> server) =>
        client.Length == ScramKeys.Length && server.Length == ScramKeys.Length ? new ScramKeys(client, server) : null;

    private static List<(byte[] Name, byte[] Body, string? Scope)> ReadStatements(ref TransferReader from)
    {
        List<(byte[], byte[], string?)> statements = [];
        for (var left = from.Count(); left > 0; left--)
            statements.Add((from.Bytes().ToArray(), from.Bytes().ToArray(), from.OptionalText()));
        return statements;
    }
}
