using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Config.Table;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// Opens a new server, from nothing to its first ReadyForQuery: target, address, connection, encryption, password,
/// connect_query. server_connect_timeout is the limit for all of it. <c>ServerLogin.Targets.cs</c> chooses the target.
/// </summary>
internal static partial class ServerLogin
{
    /// <summary>
    /// Logs the failure of one target before the next is tried, because no other place would show it.
    /// </summary>
    private static void LogAttempt(ServerConnection server, LoginFailed failure) =>
        server.Pool.Set.Log.ServerClosed(
            server.LogName,
            failure.Error.Message,
            (long)server.Reactor.Elapsed(server.StartedAt, server.Reactor.Now).TotalSeconds
        );

    /// <summary>Tries one host, with one kind of encryption, and then with the other if the mode has two.</summary>
    private static async Task<LoginFailed?> TryAsync(ServerConnection server, Member member, TimeSpan limit)
    {
        var target = member.Entry.Target;
        if (member.EndPoint is not { } endPoint)
            return target.Host.Length == 0
                ? Away("the database entry has no host") with
                {
                    NoConnection = "the database entry has no host",
                }
                : Away($"server DNS lookup failed: {target.Host}") with
                {
                    NoConnection = "could not resolve host name",
                };
        return server.Pool.Database.Config.PasswordSource.IsSet
            ? await ExpiringLogin.RunAsync(server, target, credentials =>
                TryAsync(server, member, endPoint, credentials, limit)
            )
            : await TryAsync(server, member, endPoint, server.Pool.Credentials, limit);
    }

    private static async Task<LoginFailed?> TryAsync(
        ServerConnection server,
        Member member,
        EndPoint endPoint,
        ServerCredentials credentials,
        TimeSpan limit
    )
    {
        if (server.Pool.Set.Log.IsVerbose)
            server.Pool.Set.Log.ServerConnecting(server.LogName, endPoint);
        CommonLimit time = new(server.Reactor.Clock, limit);
        var (first, second) = server.Pool.Set.Catalog.ServerTls.WaysTo(member.Entry.Target);
        var failure = await TryAsync(server, member, endPoint, credentials, first, time);
        if (failure is not { IsOfEncryption: true } || second is not { } other || time.IsOver)
            return failure;
        if (!failure.Refused)
            LogAttempt(server, failure);
        var again = await TryAsync(server, member, endPoint, credentials, other, time);

        // Of two refusals, the encrypted one is more useful. The other may only be about the encryption.
        return again is null || (again.Refused && (!failure.Refused || other != Encryption.None)) ? again : failure;
    }

    private static async Task<LoginFailed?> TryAsync(
        ServerConnection server,
        Member member,
        EndPoint endPoint,
        ServerCredentials credentials,
        Encryption encryption,
        CommonLimit time
    )
    {
        var target = member.Entry.Target;
        var opened = await ServerConnector.OpenAsync(
            server.Pool.Set.Catalog,
            server.Reactor,
            target,
            endPoint,
            server.Pool.User.Name,
            encryption,
            time.Left
        );
        if (opened.Refusal is { } refusal)
            return Refused(server, refusal, opened.Error) with
            {
                IsOfHost = opened.Away,
                IsOfEncryption = opened.IsOfTls,
            };
        if (opened.Connection is not { } connection)
            return Unreachable($"{opened.Error} ({target})") with
            {
                Away = opened.Away,
                IsOfEncryption = opened.IsOfTls,
                NoConnection = opened.NoConnection,
            };
        server.Opened(connection, target, endPoint, opened.Tls);
        var failure = await LogInAsync(server, credentials, time.Left)
            ?? (
                await LoginSettings.LoadAsync(server, time.Left)
                    ? null
                    : Unreachable("connect_query left the connection unusable")
            )
            ?? await LearnEffectsAsync(server);
        if (failure is null)
            await LocalityProbe.LearnAsync(server, member, time.Left);
        if (failure is null && !server.IsUsable)
            failure = Away("server was not ready after login");
        if (failure is not null)
            connection.Abort();

        // If the host did not support the requested encryption, it was already tried without.
        return failure is { IsOfEncryption: true } && encryption == Encryption.IfOffered && opened.Tls.Length == 0
            ? failure with
            {
                IsOfEncryption = false,
            }
            : failure;
    }

    private static async Task<LoginFailed?> LogInAsync(
        ServerConnection server,
        ServerCredentials credentials,
        TimeSpan limit
    )
    {
        var connection = server.Connection!;
        Signal signal = new(server.Reactor);
        connection.Owner = signal;
        using Deadline deadline = new(signal, limit);
        using DatabaseLogin login = new(connection, credentials, server.Pool.Set.ScramKeys);
        var isHeard = false;
        WriteStartup(server);
        try
        {
            while (true)
            {
                isHeard |= !connection.Input.IsEmpty;
                var step = await login.NextAsync();
                var state = login.State;
                if (step == LoginStep.Done)
                {
                    server.LoggedIn(state.Parameters, state.ProcessId, state.CancelKey);
                    server.Pool.Set.Notices.Heard(server, state.Notices);
                    if (UnaskedMessages.Read(server) is not { } reason)
                        return null;
                    // The database has accepted the login and then ended the session, so the next one may work.
                    return connection.Input is [(byte)BackendCode.ErrorResponse, ..]
                        ? Away(reason)
                        : Unreachable(reason);
                }

                if (step == LoginStep.Failed)
                    return Failed(server, state.Failure!);
                if (step is not null)
                    continue;
                if (deadline.IsOver)
                    return Away("connect timeout");
                if (RefusedCertificate(connection) is { } alert)
                    return Refused(server, ServerConnector.RefusedCertificate(server.Pool.User.Name, alert), alert);
                if (!connection.IsAlive)
                    return Unreachable("server closed the connection during login") with
                    {
                        Wordless = ShowsOwnCertificate(server) && !isHeard,
                    };
                await signal.WaitAsync();
            }
        }
        finally
        {
            connection.Owner = null;
        }
    }

    private static void WriteStartup(ServerConnection server)
    {
        FrontendMessages.WriteStartupMessage(
            server.Connection!,
            StartupCode.Protocol30,
            [
                new("user", server.Pool.User.Name),
                new("database", server.Pool.Database.Config.DbName),
                .. server.Startup ?? ParametersOf(server.Pool),
            ]
        );
        server.Connection!.Flush();
    }

    /// <summary>The startup parameters of a server for all clients, to which RESET returns.</summary>
    private static List<KeyValuePair<string, string>> ParametersOf(Pool pool)
    {
        var entry = pool.Database.Config;
        List<KeyValuePair<string, string>> parameters = [];
        if (entry.Cluster is { } cluster)
            parameters.Add(new("options", $"--{VirtualCluster.Option}={cluster}"));
        if (entry.ClientEncoding is { } encoding)
            parameters.Add(new("client_encoding", encoding));
        if (entry.DateStyle is { } dateStyle)
            parameters.Add(new("datestyle", dateStyle));
        if (entry.TimeZone is { } timeZone)
            parameters.Add(new("timezone", timeZone));
        if (entry.ApplicationName is { } name)
            parameters.Add(new("application_name", name));
        if (FollowerReads.AreAll(entry))
            parameters.Add(new(FollowerReads.Setting, "on"));
        var quality = pool.Settings.QualityOfService;
        if (entry.Dialect.HasQualityOfService && quality != QualityOfService.Usual)
            parameters.Add(new("default_transaction_quality_of_service", Kinds.QualityOfService.Format(quality)));
        return parameters;
    }

    /// <summary>
    /// Asks the first server of a database for the functions and views that may change a session, if the answer is
    /// quick. Otherwise dcp asks when a client gives a server back.
    /// </summary>
    private static async Task<LoginFailed?> LearnEffectsAsync(ServerConnection server)
    {
        var effects = server.Pool.Database.Effects;
        if (server.Startup is not null || !effects.IsUnknown || await effects.AskAsync(server, isFirst: true))
            return null;

        // The next server need not ask again, so clients do not see this error.
        return Away("server was not ready after login");
    }

    /// <summary>
    /// From TLS 1.3 on, the server checks dcp's certificate only after the handshake is complete on dcp's side.
    /// </summary>
    private static string? RefusedCertificate(Connection connection) =>
        connection is TlsConnection { IsAlive: false } tls ? TlsAlert.OfCertificate(tls.Problem) : null;

    private static bool ShowsOwnCertificate(ServerConnection server) =>
        server.Connection is TlsConnection && server.Pool.Set.Catalog.ServerTls.Users is not null;

    /// <summary>
    /// The error if the host has twice closed the connection without an answer after it received this user's
    /// certificate. The host is reachable, so it refuses the certificate. Other users are not affected.
    /// </summary>
    private static LoginFailed RefusedWordlessly(ServerConnection server)
    {
        const string what = "connection closed without a response";
        return Refused(
            server,
            ServerConnector.RefusedCertificate(server.Pool.User.Name, what),
            $"TLS client certificate rejected: {what}"
        );
    }

    internal static LoginFailed Refused(ServerConnection server, PoolError error, string detail)
    {
        server.Pool.Set.Log.ServerLoginFailed(server.LogName, detail);
        return new LoginFailed(error, Refused: true);
    }

    private static LoginFailed Away(string message) => Unreachable(message) with { Away = true };

    private static LoginFailed Unreachable(string message) =>
        new(new PoolError(SqlState.ConnectionFailure, message), Refused: false);

    /// <summary>
    /// Forgets the error that the database does not exist. A healthy host gives it, and it may change at any moment, so
    /// only clients that are already waiting get it. If the pool has a minimum, there is a pause first, so that its
    /// servers are not tried again at once.
    /// </summary>
    private static void ForgetSoon(ServerConnection server)
    {
        var pool = server.Pool;
        if (pool.Settings.KeptServers > 0)
            server.Reactor.Schedule(s_leastTime, pool.ForgetFailure);
        else
            server.Reactor.Post(pool.ForgetFailure);
    }

    /// <summary>Logs and returns the meaning of "wrong password type" if there is no password at all.</summary>
    private static string? MissingPassword(ServerConnection server, LoginFailure failure)
    {
        var pool = server.Pool;
        if (
            failure.ServerError is not null
            || !failure.Message.EndsWith("wrong password type", StringComparison.Ordinal)
            || pool.Credentials.Secret.Kind != SecretKind.NoPassword
        )
            return null;
        var text = $"No password for user \"{pool.User.Name}\": add it to auth_file.";
        pool.Set.Log.ServerLoginFailed(server.LogName, text);
        return text;
    }

    /// <summary>
    /// A server that is starting, stopping or full may accept a login later. Any other refusal is permanent.
    /// </summary>
    private static LoginFailed Failed(ServerConnection server, LoginFailure failure)
    {
        if (failure.ServerError is { } said)
            server.Pool.Set.Log.ServerLoginFailed(server.LogName, $"{said.Severity} {said.Message}");
        var passing =
            failure.ServerError?.SqlState
            is SqlState.CannotConnectNow
                or SqlState.AdminShutdown
                or SqlState.TooManyConnections;
        var message = failure.ServerError is { } error ? error.Message : failure.Message;
        if (failure.SqlState == SqlState.InvalidCatalogName)
            ForgetSoon(server);
        // The client would otherwise take it for the answer to its own password.
        var detail =
            failure.ServerError?.SqlState == SqlState.InvalidPassword
                ? "The database rejected dcp's password for this user. Check auth_file or the database entry."
                : MissingPassword(server, failure);
        return new LoginFailed(new PoolError(failure.SqlState, message, detail), !passing)
        {
            IsOfEncryption =
                failure is { ServerError: not null, IsAfterAuthentication: false }
                && failure.SqlState != SqlState.CannotConnectNow,
        };
    }
}
