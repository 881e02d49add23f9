using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The first stage: requests for encryption, a cancel request, or the startup packet. Until that has arrived, the
/// client has client_login_timeout and 10,000 bytes, as with PostgreSQL.
/// </summary>
internal static class StartupStage
{
    /// <summary>
    /// Longest accepted name, in characters. No database has longer ones, and names appear in logs and lists.
    /// </summary>
    private const int MaxNameLength = 255;

    /// <summary>The first byte of a TLS handshake. No startup packet can begin with it, as none is that long.</summary>
    private const byte TlsHandshakeByte = 0x16;

    /// <summary>Runs the stage. A cancel request ends its session here.</summary>
    /// <param name="resolveEntry">Maps a database name to its entry, on a listen address dedicated to certain entries;
    /// null on other addresses.</param>
    internal static async Task<StepOutcome> RunAsync(ClientSession session, Func<string, string?>? resolveEntry)
    {
        using MessageAssembler assembler = new(MessageAssembler.MaxStartupLength);
        var wasEncryptionRequested = false;
        if (await ProxiedClient.ReadHeaderAsync(session) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        while (session.Connection.Input.IsEmpty)
        {
            if (!await session.WaitForEventAsync())
                return StepOutcome.SessionEnded;
        }

        if (session.Connection.Input[0] == TlsHandshakeByte)
        {
            wasEncryptionRequested = true;
            if (await AcceptDirectTlsAsync(session) != StepOutcome.Done)
                return StepOutcome.SessionEnded;
        }

        while (true)
        {
            var packet = ReadPacket(session, assembler);
            if (packet is null)
            {
                if (session.CloseReason is not null || !await session.WaitForEventAsync())
                    return StepOutcome.SessionEnded;
                continue;
            }

            switch (packet.Kind)
            {
                case StartupKind.SslRequest when !wasEncryptionRequested:
                    wasEncryptionRequested = true;
                    if (await HandleSslRequestAsync(session) != StepOutcome.Done)
                        return StepOutcome.SessionEnded;
                    break;
                case StartupKind.GssEncRequest:
                    session.Connection.Write("N"u8);
                    session.Connection.Flush();
                    break;
                case StartupKind.CancelRequest:
                    await CancelRequest.RunAsync(session, packet);
                    return StepOutcome.SessionEnded;
                case StartupKind.Startup:
                    return HandleStartupPacket(session, packet, resolveEntry);
                default:
                    return session.Fail(SqlState.ProtocolViolation, "SSL requested twice");
            }
        }
    }

    private static StartupPacket? ReadPacket(ClientSession session, MessageAssembler assembler)
    {
        var connection = session.Connection;
        var result = assembler.NextStartup(connection.Input, out var consumed, out var body);
        StartupPacket? packet = null;
        if (result == AssembleResult.Message)
        {
            var error = StartupPacket.Parse(body, out packet);
            if (error != StartupError.None)
                packet = null;
            if (error != StartupError.None)
                Reject(session, error);
        }
        else if (result != AssembleResult.NeedMore)
        {
            // The client speaks another protocol. PostgreSQL sends no response either.
            if (ProxiedClient.RejectUntrustedHeader(session) == StepOutcome.NotHandled)
                session.Finish(CloseReason.InvalidStartupLength);
        }

        connection.Consume(consumed);
        return packet;
    }

    private static void Reject(ClientSession session, StartupError error)
    {
        var (sqlState, message) = error switch
        {
            StartupError.OldProtocol => (SqlState.FeatureNotSupported, "old V2 protocol not supported"),
            StartupError.UnsupportedProtocol => (
                SqlState.FeatureNotSupported,
                "unsupported frontend protocol: dcp supports 3.0 to 3.2"
            ),
            StartupError.MissingUser => (
                SqlState.InvalidAuthorization,
                "no PostgreSQL user name specified in startup packet"
            ),
            StartupError.BadCancelKey => (SqlState.ProtocolViolation, "invalid cancel key"),
            StartupError.BadLength => (SqlState.ProtocolViolation, "invalid startup packet: wrong length for its code"),
            _ => (SqlState.ProtocolViolation, "invalid startup packet layout: expected terminator as last byte"),
        };
        session.Fail(sqlState, message);
    }

    private static async Task<StepOutcome> HandleSslRequestAsync(ClientSession session)
    {
        var connection = session.Connection;
        if (!connection.Input.IsEmpty)
        {
            // Data behind the request arrived before the encryption, and may not be from the client.
            return session.Fail(SqlState.ProtocolViolation, "received unencrypted data after SSL request");
        }

        if (session.Host.Tls.Server is { } tls && connection.PeerUserId is null)
            return await ClientTlsHandshake.RunAsync(session, tls, isDirect: false);
        connection.Write("N"u8);
        connection.Flush();
        return StepOutcome.Done;
    }

    private static async Task<StepOutcome> AcceptDirectTlsAsync(ClientSession session)
    {
        if (session.Host.Tls.Server is { } tls && session.Connection.PeerUserId is null)
            return await ClientTlsHandshake.RunAsync(session, tls, isDirect: true);
        return session.Finish(CloseReason.DirectTlsDisabled);
    }

    private static StepOutcome HandleStartupPacket(
        ClientSession session,
        StartupPacket packet,
        Func<string, string?>? resolveEntry
    )
    {
        var parameters = packet.Parameters;
        if (parameters.User!.Length > MaxNameLength || parameters.Database!.Length > MaxNameLength)
            return session.Fail(SqlState.InvalidAuthorization, CloseReason.NameTooLong.Format(MaxNameLength));
        var databaseName = VirtualCluster.NormalizeName(session.Host.Registry.Config, parameters.Database);
        var entryName =
            resolveEntry is null || databaseName == DcpConfig.ConsoleDatabase
                ? databaseName
                : resolveEntry(databaseName);
        session.SetIdentity(
            session.Identity with
            {
                User = parameters.User,
                Database = entryName ?? databaseName,
                IsWrongAddress = entryName is null,
            }
        );
        if (ProxiedClient.RequireHeader(session) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        if (HealthProbe.CheckReadiness(session, parameters) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        if (
            session.Host.Tls.IsRequired
            && session.Identity.TlsDescription.Length == 0
            && session.Connection.PeerUserId is null
        )
            return session.Fail(SqlState.InvalidAuthorization, "SSL required");
        if (session.Host.IsShuttingDown && session.DatabaseName != DcpConfig.ConsoleDatabase)
            return session.Fail(SqlState.CannotConnectNow, "pooler is shutting down");
        // The console's listener still accepts clients when the limit of open files is reached, so that administrators
        // can log in.
        if (
            session.Connection.PeerUserId is not null
            && session.DatabaseName != DcpConfig.ConsoleDatabase
            && FileLimit.IsExhausted()
        )
            return session.Fail(SqlState.TooManyConnections, "no more connections allowed (open files)");
        if (ReplicationMode.Parse(parameters.Replication) is not { } replication)
            return session.Fail(SqlState.InvalidParameterValue, "invalid value for parameter \"replication\"");
        session.SetIdentity(session.Identity with { Replication = replication });
        return ReadParameters(session, packet);
    }

    private static StepOutcome ReadParameters(ClientSession session, StartupPacket packet)
    {
        var parameters = packet.Parameters;
        var settings = session.Host.Settings;
        var rules = session.Identity.Replication.IsEnabled
            ? StartupRules.None
            : new StartupRules(settings.IgnoreStartupParameters, settings.TrackExtraParameters)
            {
                AcceptsUnknown = AcceptsUnknownParameters(session),
                AcceptsClusterOption = AcceptsClusterOption(session, parameters),
            };
        if (!StartupOptions.TryRead(parameters, rules, out var sessionParameters, out var problem))
            return session.Fail(SqlState.ProtocolViolation, problem);
        if (
            rules.AcceptsClusterOption
            && sessionParameters.Find(item => item.Key == VirtualCluster.OptionName).Value is { } cluster
        )
        {
            sessionParameters.RemoveAll(item => item.Key == VirtualCluster.OptionName);
            var name = VirtualCluster.FormatName(cluster, session.DatabaseName);
            session.SetIdentity(session.Identity with { Database = name });
        }

        RouteByApplication(session, sessionParameters);
        var connection = session.Connection;
        if (settings.ApplicationNameAddHost)
            StartupOptions.AppendHostToApplicationName(
                sessionParameters,
                AddressFormatter.Format(connection.RemoteEndPoint, connection.PeerProcessId, settings.ListenPort)
            );
        session.SetIdentity(
            session.Identity with
            {
                StartupParameters = session.Identity.Replication.IsEnabled
                    ? ReplicationMode.GetStartupParameters(parameters)
                    : sessionParameters,
                DeferredError = problem.Length > 0 ? ErrorFields.Fatal(SqlState.SyntaxError, problem) : null,
                HasLongCancelKey = packet.Version >= StartupCode.Protocol32,
                MayBeNodePostgres = NodePostgres.MatchesStartup(parameters),
            }
        );
        if (packet.NeedsNegotiation(StartupCode.Newest))
        {
            BackendMessages.WriteNegotiateProtocolVersion(
                session.Connection,
                Math.Min(packet.Version, StartupCode.Newest),
                [.. parameters.ProtocolOptions]
            );
        }

        return StepOutcome.Done;
    }

    /// <summary>
    /// Changes the database to the one that the entry names for the client's application_name, if there is one.
    /// </summary>
    private static void RouteByApplication(ClientSession session, List<KeyValuePair<string, string>> sessionParameters)
    {
        var entry = session.Host.Registry.Config.Databases.GetValueOrDefault(session.DatabaseName);
        if (entry is null || entry.ApplicationRoutes.Routes.Count == 0)
            return;
        var application = sessionParameters
            .Find(item => StartupParameters.IsSameName(item.Key, "application_name"))
            .Value;
        if (application is not null && entry.ApplicationRoutes.Find(application) is { } routedDatabase)
            session.SetIdentity(session.Identity with { Database = routedDatabase });
    }

    /// <summary>
    /// An option that names a virtual cluster is not a session setting, if the database has virtual clusters.
    /// </summary>
    private static bool AcceptsClusterOption(ClientSession session, StartupParameters parameters) =>
        parameters.Options?.Contains("cluster=", StringComparison.Ordinal) == true
        && session.Host.Registry.Config.FindDatabase(session.DatabaseName)?.VirtualClusters.Names.Count > 0;

    private static bool AcceptsUnknownParameters(ClientSession session)
    {
        var config = session.Host.Registry.Config;
        return config.Pooler.IgnoreStartupParameters.Names.Count == 0
            && config.GetSettings(config.FindDatabase(session.DatabaseName)).AcceptsAnyStartupParameter;
    }
}
