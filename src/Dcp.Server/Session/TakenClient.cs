using System.Net;
using Dcp.Net;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>A client that another process accepted, as described to the process that takes it over.</summary>
internal sealed record TakenClient
{
    /// <summary>Its address, which a load balancer may have sent; null: that of the socket's peer.</summary>
    internal IPEndPoint? Address { get; init; }

    /// <inheritdoc cref="ClientIdentity.CertificateName"/>
    internal string? CertificateName { get; init; }

    /// <inheritdoc cref="ClientIdentity.Principal"/>
    internal string? Principal { get; init; }

    internal required string Database { get; init; }

    internal required string User { get; init; }

    internal required IReadOnlyList<KeyValuePair<string, string>> Requested { get; init; }

    internal required ParameterValues Parameters { get; init; }

    /// <summary>
    /// The names of the parameters that the client has chosen; null if the other process does not tell.
    /// </summary>
    internal IReadOnlyList<string>? Chosen { get; init; }

    /// <summary>The custom settings that the client has used.</summary>
    internal IReadOnlyList<string> Defined { get; init; } = [];

    /// <summary>The parameters at the end of the login.</summary>
    internal required ParameterValues AtLogin { get; init; }

    /// <summary>The statements that the client has prepared by SQL.</summary>
    internal required IReadOnlyList<PreparedText> Prepared { get; init; }

    internal required ulong CancelKey { get; init; }

    /// <summary>The part of the cancel key after the first eight bytes.</summary>
    internal byte[] CancelTail { get; init; } = [];

    internal required TimeSpan Age { get; init; }

    /// <summary>The user's secret from auth_query or an outside service; null if auth_file has it.</summary>
    internal string? Secret { get; init; }

    internal ScramKeys? Keys { get; init; }

    /// <summary>
    /// The client's named prepared statements: the name, the part of Parse's body after it, and the search_path.
    /// </summary>
    internal required IReadOnlyList<(byte[] Name, byte[] Body, string? Scope)> Statements { get; init; }

    /// <summary>The unnamed statement, or null.</summary>
    internal byte[]? Unnamed { get; init; }

    /// <summary>
    /// Some parameters are not included. Those that <see cref="Requested"/> does not set have the database's values.
    /// </summary>
    internal bool HasSomeParameters { get; init; }

    /// <summary>
    /// Creates a session that continues where the client was. If its database no longer exists, the client gets an
    /// error instead. On the connection's reactor.
    /// </summary>
    /// <param name="server">The socket of the client's server; null if it has none.</param>
    /// <param name="serverOf">Makes a server of that socket.</param>
    internal void Enter(
        SessionHost host,
        Connection connection,
        int? server,
        Func<ClientSession, ServerConnection?> serverOf
    )
    {
        if (host.Catalog.Find(Database) is not { } database)
        {
            if (server is { } unused)
                DescriptorChannel.Close(unused);
            BackendMessages.WriteErrorResponse(
                connection,
                ErrorFields.Fatal(SqlState.InvalidCatalogName, $"no such database: {Database}")
            );
            connection.Close();
            return;
        }

        if (Secret is not null)
            database.Learn(User, UserSecret.Parse(Secret));
        // The other process had reached the database.
        database.Outage.Over(host.Pools, database);
        if (Address is not null && !Address.Equals(connection.RemoteEndPoint))
            connection.SpeaksFor(Address);
        var session = host.Adopt(connection, Age);
        session.Identity = new ClientIdentity
        {
            Database = Database,
            User = User,
            Requested = Requested,
            Keys = Keys,
            CertificateName = CertificateName,
            Principal = Principal,
            Tls = TlsNames.Of(connection),
        };
        session.Prepared = PreparedTexts.Of(Prepared);
        JoinPool.Run(session, database);
        AdoptSettings(session);
        session.Waiter.InLogin = false;
        // An accepted client stays connected, whatever the limits are here.
        _ = ClientPlace.Take(session, database.Clients, session.Settings!, exempt: true);
        host.CancelKeys.Restore(session, CancelKey, CancelTail);
        AdoptStatements(session);
        session.Reads = ReadRoute.For(session, isNew: false);
        session.Resume(server is null ? null : serverOf(session), HasSomeParameters);
    }

    private void AdoptSettings(ClientSession session)
    {
        var requested = ParameterValues.Of(Requested);
        session.Overrides = Parameters.Where(name =>
            Chosen?.Contains(name) ?? (requested[name] is not null || AtLogin[name] != Parameters[name])
        );
        session.Reported = Parameters.Where(name => !SettingNames.IsUnlisted(name));
        session.AtLogin = new LoginValues(session.Pool!.Own.WithAll(requested), AtLogin, null);
        session.RoleChosenAt = session.Overrides.HasRole ? LogicalClock.Next() : 0;
        StateWatch.Brought(session);
        foreach (var name in Defined)
            session.Uses(name);
    }

    private void AdoptStatements(ClientSession session)
    {
        if (session.FollowedStatements is not { } statements)
            return;
        foreach (var (name, body, scope) in Statements)
            statements.Mine.Add(
                new Statements.ClientStatement(statements.Mine, name, session.Host.Statements.Intern(body, scope))
            );
        if (Unnamed is not null)
            statements.Mine.SetUnnamed(Unnamed);
    }
}
