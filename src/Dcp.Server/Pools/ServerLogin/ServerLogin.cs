using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Opens a new server, up to its first ReadyForQuery: target, address, connection, encryption, password,
/// connect_query. server_connect_timeout is the limit for all of it. <c>ServerLogin.Targets.cs</c> chooses the target.
/// </summary>
internal static partial class ServerLogin
{
    /// <summary>
    /// Logs the failure of one target before the next is tried, because no other place would show it.
    /// </summary>
    private static void LogFailedAttempt(ServerConnection server, ServerLoginFailure failure) =>
        server.Pool.PoolSet.Log.ServerClosed(
            server.LogName,
            failure.Error.Reason,
            (long)server.Reactor.Elapsed(server.StartedAt, server.Reactor.Now).TotalSeconds
        );

    /// <summary>Tries one host, with one kind of encryption, and then with the other if the mode has two.</summary>
    private static async Task<ServerLoginFailure?> ConnectAsync(
        ServerConnection server,
        TargetState targetState,
        TimeSpan timeout
    )
    {
        var target = targetState.Entry.Target;
        if (targetState.EndPoint is not { } endPoint)
            return target.Host.Length == 0
                ? Unavailable(CloseReason.NoHost) with
                {
                    ConnectError = CloseReason.NoHost.Text,
                }
                : Unavailable(CloseReason.LookupFailed.WithDetail(target.Host)) with
                {
                    ConnectError = "could not resolve host name",
                };
        return server.Pool.Database.Config.PasswordSource.IsSet
            ? await ExpiringPasswordLogin.RunAsync(server, target, credentials =>
                ConnectAsync(server, targetState, endPoint, credentials, timeout)
            )
            : await ConnectAsync(server, targetState, endPoint, server.Pool.Credentials, timeout);
    }

    private static async Task<ServerLoginFailure?> ConnectAsync(
        ServerConnection server,
        TargetState targetState,
        EndPoint endPoint,
        ServerCredentials credentials,
        TimeSpan timeout
    )
    {
        if (server.Pool.PoolSet.Log.IsVerbose)
            server.Pool.PoolSet.Log.ServerConnecting(server.LogName, endPoint);
        SharedDeadline deadline = new(server.Reactor.Clock, timeout);
        var (firstEncryption, secondEncryption) = server.Pool.PoolSet.Registry.ServerTls.GetEncryptionAttempts(
            targetState.Entry.Target
        );
        var failure = await ConnectAsync(server, targetState, endPoint, credentials, firstEncryption, deadline);
        if (
            failure is not { MayDependOnEncryption: true }
            || secondEncryption is not { } fallback
            || deadline.IsExpired
        )
            return failure;
        if (!failure.IsRejected)
            LogFailedAttempt(server, failure);
        var retryFailure = await ConnectAsync(server, targetState, endPoint, credentials, fallback, deadline);

        // Of two rejections, the encrypted one is more useful. The other may only be about the encryption.
        return retryFailure is null || (retryFailure.IsRejected && (!failure.IsRejected || fallback != Encryption.None))
            ? retryFailure
            : failure;
    }

    private static async Task<ServerLoginFailure?> ConnectAsync(
        ServerConnection server,
        TargetState targetState,
        EndPoint endPoint,
        ServerCredentials credentials,
        Encryption encryption,
        SharedDeadline deadline
    )
    {
        var failure = await server.KeepAlive.LogInAsync(targetState, deadline, () =>
            ConnectAndLogInAsync(server, targetState, endPoint, credentials, encryption, deadline)
        );
        if (failure is not null)
            return failure;
        failure = await LoginSettings.LoadAsync(server, deadline.Remaining)
            ? await LoadSchemaAsync(server)
            : ConnectionFailed(CloseReason.ConnectQueryFailed);
        if (failure is null)
            await LocalityProbe.RunAsync(server, targetState, deadline.Remaining);
        if (failure is null && !server.IsUsable)
            failure = Unavailable(CloseReason.NotReadyAfterLogin);
        if (failure is not null)
            server.Connection!.Abort();
        return failure;
    }

    private static async Task<ServerLoginFailure?> ConnectAndLogInAsync(
        ServerConnection server,
        TargetState targetState,
        EndPoint endPoint,
        ServerCredentials credentials,
        Encryption encryption,
        SharedDeadline deadline
    )
    {
        var target = targetState.Entry.Target;
        var result = await ServerConnector.OpenAsync(
            server.Pool.PoolSet.Registry,
            server.Reactor,
            target,
            endPoint,
            server.Pool.User.Name,
            encryption,
            deadline.Remaining,
            ServerKeepAlive.GetSocketSettings(server.Pool, endPoint)
        );
        if (result.CertificateError is { } certificateError)
            return Rejected(server, certificateError, result.Error!.Text) with
            {
                IsHostSpecific = result.IsUnreachable,
                MayDependOnEncryption = result.IsTlsFailure,
            };
        if (result.Connection is not { } connection)
            return ConnectionFailed(result.Error!.WithHost($"{target}")) with
            {
                IsUnreachable = result.IsUnreachable,
                MayDependOnEncryption = result.IsTlsFailure,
                ConnectError = result.ConnectError,
            };
        server.OnConnected(connection, target, endPoint, result.TlsDescription);
        var failure = await LogInAsync(server, credentials, deadline.Remaining);
        if (failure is not null)
            connection.Abort();

        // If the host offered no TLS, this attempt was already unencrypted.
        return
            failure is { MayDependOnEncryption: true }
            && encryption == Encryption.IfOffered
            && result.TlsDescription.Length == 0
            ? failure with
            {
                MayDependOnEncryption = false,
            }
            : failure;
    }

    private static async Task<ServerLoginFailure?> LogInAsync(
        ServerConnection server,
        ServerCredentials credentials,
        TimeSpan timeout
    )
    {
        var connection = server.Connection!;
        Signal signal = new(server.Reactor);
        connection.Owner = signal;
        using Deadline deadline = new(signal, timeout);
        using DatabaseLogin login = new(
            connection,
            credentials,
            server.Pool.PoolSet.ScramKeys,
            server.Pool.Database.Config.AuthPolicy
        );
        var hasResponse = false;
        WriteStartup(server);
        try
        {
            while (true)
            {
                hasResponse |= !connection.Input.IsEmpty;
                var step = await login.NextAsync();
                var state = login.State;
                if (step == LoginStep.Done)
                {
                    server.OnLoggedIn(state.Parameters, state.ProcessId, state.CancelKey);
                    server.Pool.PoolSet.LoginNotices.LogIfChanged(server, state.Notices);
                    return await DrainAfterLoginAsync(server, signal, deadline);
                }

                if (step == LoginStep.Failed)
                    return ToServerLoginFailure(server, state.Failure!);
                if (step is not null)
                    continue;
                if (deadline.IsExpired)
                    return Unavailable(CloseReason.ConnectTimeout);
                if (GetCertificateAlert(connection) is { } alert)
                    return Rejected(server, ServerConnector.CertificateRejected(server.Pool.User.Name, alert), alert);
                if (!connection.IsAlive)
                    return ConnectionFailed(CloseReason.ClosedDuringLogin) with
                    {
                        ClosedAfterCertificate = SentUserCertificate(server) && !hasResponse,
                    };
                await signal.WaitAsync();
            }
        }
        finally
        {
            connection.Owner = null;
        }
    }

    /// <summary>Reads the messages that follow the login directly, and waits for an incomplete one.</summary>
    private static async Task<ServerLoginFailure?> DrainAfterLoginAsync(
        ServerConnection server,
        Signal signal,
        Deadline deadline
    )
    {
        var connection = server.Connection!;
        CloseReason? reason;
        while ((reason = AsyncMessages.Drain(server)) is null)
        {
            if (connection.Input.IsEmpty || !connection.IsAlive || deadline.IsExpired)
                return null;
            await signal.WaitAsync();
        }

        // The database has accepted the login and then ended the session, so the next one may work.
        return connection.Input is [(byte)BackendCode.ErrorResponse, ..]
            ? Unavailable(reason)
            : ConnectionFailed(reason);
    }

    private static void WriteStartup(ServerConnection server)
    {
        FrontendMessages.WriteStartupMessage(
            server.Connection!,
            StartupCode.Protocol30,
            [
                new("user", server.Pool.User.Name),
                new("database", server.Pool.Database.Config.DbName),
                .. server.DedicatedStartupParameters ?? GetStartupParameters(server.Pool),
                .. server.KeepAlive.GetStartupParameters(),
            ]
        );
        server.Connection!.Flush();
    }

    /// <summary>The startup parameters of a server for all clients, to which RESET returns.</summary>
    private static List<KeyValuePair<string, string>> GetStartupParameters(Pool pool)
    {
        var entry = pool.Database.Config;
        List<KeyValuePair<string, string>> parameters = [];
        if (entry.StartupOptions is { } options)
            parameters.Add(new("options", options));
        if (entry.ClientEncoding is { } encoding)
            parameters.Add(new("client_encoding", encoding));
        if (entry.DateStyle is { } dateStyle)
            parameters.Add(new("datestyle", dateStyle));
        if (entry.TimeZone is { } timeZone)
            parameters.Add(new("timezone", timeZone));
        if (entry.ApplicationName is { } applicationName)
            parameters.Add(new("application_name", applicationName));
        if (FollowerReads.AppliesToAllServers(entry))
            parameters.Add(new(FollowerReads.SettingName, "on"));
        var quality = pool.Settings.QualityOfService;
        if (entry.Dialect.HasQualityOfService && quality != QualityOfService.Usual)
            parameters.Add(new("default_transaction_quality_of_service", ValueKinds.QualityOfService.Format(quality)));
        return parameters;
    }

    /// <summary>
    /// Loads the schema on a database's first server, if the catalog is small. A larger one is loaded when a client
    /// releases a server.
    /// </summary>
    private static async Task<ServerLoginFailure?> LoadSchemaAsync(ServerConnection server)
    {
        var schema = server.Pool.Database.Schema;
        if (
            server.DedicatedStartupParameters is not null
            || !schema.NeedsFirstLoad
            || await schema.RefreshAsync(server, isClientWaiting: true)
        )
            return null;

        // The next server skips the schema load, so clients do not see this error.
        return Unavailable(CloseReason.NotReadyAfterLogin);
    }

    /// <summary>
    /// From TLS 1.3 on, the server checks dcp's certificate only after the handshake is complete on dcp's side.
    /// </summary>
    private static string? GetCertificateAlert(Connection connection) =>
        connection is TlsConnection { IsAlive: false } tls ? TlsAlert.FindCertificateAlert(tls.Problem) : null;

    private static bool SentUserCertificate(ServerConnection server) =>
        server.Connection is TlsConnection && server.Pool.PoolSet.Registry.ServerTls.UserCertificates is not null;

    /// <summary>
    /// The error if the host has twice closed the connection without a response after it received this user's
    /// certificate. The host is reachable, so it rejects the certificate. Other users are not affected.
    /// </summary>
    private static ServerLoginFailure CertificateSilentlyRejected(ServerConnection server)
    {
        const string detail = "connection closed without a response";
        return Rejected(
            server,
            ServerConnector.CertificateRejected(server.Pool.User.Name, detail),
            $"TLS client certificate rejected: {detail}"
        );
    }

    internal static ServerLoginFailure Rejected(ServerConnection server, PoolError error, string detail)
    {
        server.Pool.PoolSet.Log.ServerLoginFailed(server.LogName, detail);
        return new ServerLoginFailure(error, IsRejected: true);
    }

    private static ServerLoginFailure Unavailable(CloseReason reason) =>
        ConnectionFailed(reason) with
        {
            IsUnreachable = true,
        };

    private static ServerLoginFailure ConnectionFailed(CloseReason reason) =>
        new(new PoolError(SqlState.ConnectionFailure, reason), IsRejected: false);

    /// <summary>
    /// Clears a cached "database does not exist" error. The database may be created at any moment, so only clients that
    /// are already waiting get the error. If the pool has a minimum, there is a pause first, so that its servers are
    /// not tried again at once.
    /// </summary>
    private static void ClearFailureSoon(ServerConnection server)
    {
        var pool = server.Pool;
        if (pool.Settings.MinServers > 0)
            server.Reactor.Schedule(s_minHostTimeout, pool.ClearLoginFailure);
        else
            server.Reactor.Post(pool.ClearLoginFailure);
    }

    /// <summary>Logs and returns the meaning of "wrong password type" if there is no password at all.</summary>
    private static string? DescribeMissingPassword(ServerConnection server, LoginFailure failure)
    {
        var pool = server.Pool;
        if (
            failure.ServerError is not null
            || !failure.Message.EndsWith("wrong password type", StringComparison.Ordinal)
            || pool.Credentials.Secret.Kind != SecretKind.NoPassword
        )
            return null;
        var text = $"No password for user \"{pool.User.Name}\": add it to auth_file.";
        pool.PoolSet.Log.ServerLoginFailed(server.LogName, text);
        return text;
    }

    /// <summary>
    /// A server that is starting, stopping or full may accept a login later. Any other rejection is permanent.
    /// </summary>
    private static ServerLoginFailure ToServerLoginFailure(ServerConnection server, LoginFailure failure)
    {
        if (failure.ServerError is { } serverError)
            server.Pool.PoolSet.Log.ServerLoginFailed(server.LogName, $"{serverError.Severity} {serverError.Message}");
        var isTransient =
            failure.ServerError?.SqlState
            is SqlState.CannotConnectNow
                or SqlState.AdminShutdown
                or SqlState.TooManyConnections;
        var message = failure.ServerError is { } error ? error.Message : failure.Message;
        if (failure.SqlState == SqlState.InvalidCatalogName)
            ClearFailureSoon(server);
        // Without this detail, the client would think that its own password was rejected.
        var detail =
            failure.ServerError?.SqlState == SqlState.InvalidPassword
                ? "The database rejected dcp's password for this user. Check auth_file or the database entry."
                : DescribeMissingPassword(server, failure);
        return new ServerLoginFailure(new PoolError(failure.SqlState, message, detail), !isTransient)
        {
            IsFromServer = failure.ServerError is not null,
            MayDependOnEncryption =
                failure is { ServerError: not null, IsAfterAuthentication: false }
                && failure.SqlState != SqlState.CannotConnectNow,
        };
    }
}
