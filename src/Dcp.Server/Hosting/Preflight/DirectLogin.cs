using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Hosting;

/// <summary>
/// Connects <c>dcp check --ask</c> to the database of an entry, as the entry's servers connect. Reactor thread.
/// </summary>
internal sealed class DirectLogin(DcpConfig config, Reactor reactor, ServerTlsStore tls)
{
    internal static readonly TimeLimit Timeout = TimeLimit.PlusRoundTrips(TimeSpan.FromSeconds(5));

    private readonly Resolver _resolver = new(reactor.Clock, () => TimeSpan.MaxValue);

    internal ServerTlsStore Tls => tls;

    /// <param name="FailureReason">The reason for the failure; null after a success.</param>
    /// <param name="IsReachable">A host has answered, if only with an error.</param>
    internal readonly record struct Outcome(string? FailureReason, bool IsReachable)
    {
        /// <summary>The SQLSTATE of the database's error or of a rejected certificate, or null.</summary>
        internal string? SqlState { get; init; }

        /// <summary>The database wants a password, and dcp has none of a kind that it can use.</summary>
        internal bool LacksPassword { get; init; }
    }

    /// <summary>Logs in. The session is null after a failure.</summary>
    internal async Task<(CheckSession? Session, Outcome Outcome)> OpenAsync(DatabaseConfig entry, string user) =>
        await TryHostsAsync(entry, user, target => GetSecretAsync(entry, target, user), CheckSession.OpenAsync);

    /// <summary>Logs in as a server that the pool does not count. The caller closes its connection.</summary>
    internal Task<(ServerConnection? Server, Outcome Outcome)> OpenServerAsync(DatabaseConfig entry, Pool pool)
    {
        return TryHostsAsync(
            entry,
            pool.User.Name,
            target => GetSecretAsync(entry, target, pool.User.Name),
            ConnectAsync
        );

        async Task<(ServerConnection?, ConnectFailure?)> ConnectAsync(ConnectRequest request)
        {
            var (opened, failure) = await DatabaseConnection.OpenAsync(request, connection =>
                connection.LogInAsync(pool.PoolSet.ScramKeys)
            );
            using (opened)
            {
                if (opened?.LoginState is not { } login)
                    return (null, failure);
                ServerConnection server = new(pool, reactor);
                server.OnConnected(opened.Host.Detach(), request.Target, request.EndPoint, "");
                server.OnLoggedIn(login.Parameters, login.ProcessId, login.CancelKey);
                return (server, null);
            }
        }
    }

    /// <summary>Asks for the SCRAM challenge of a user, without a login.</summary>
    internal Task<(string? Challenge, Outcome Outcome)> GetChallengeAsync(DatabaseConfig entry, string user) =>
        TryHostsAsync(
            entry,
            user,
            _ => Task.FromResult<(UserSecret?, string?)>((UserSecret.Plain("never used"), null)),
            DatabaseConnection.GetScramChallengeAsync
        );

    /// <summary>The entry leads to whichever database a client names.</summary>
    internal static bool IsWildcard(DatabaseConfig entry) =>
        WildcardEntry.IsWildcard(entry.Name) && entry.DbNameAsWritten is null;

    /// <summary>The database in which the checks try an entry.</summary>
    internal static string GetDbName(DatabaseConfig entry) => IsWildcard(entry) ? "postgres" : entry.DbName;

    private async Task<(T? Value, Outcome Outcome)> TryHostsAsync<T>(
        DatabaseConfig entry,
        string user,
        Func<Target, Task<(UserSecret? Secret, string? Problem)>> getSecret,
        Func<ConnectRequest, Task<(T? Value, ConnectFailure? Failure)>> connect
    )
    {
        string? firstReason = null;
        foreach (var target in entry.Targets)
        {
            var (secret, problem) = await getSecret(target);
            if (secret is null)
                return (default, new($"no password: {problem}", IsReachable: true));
            var login = CreateLogin(entry, new ServerCredentials(user, secret));
            foreach (var endPoint in await _resolver.ResolveAsync(target))
            {
                var (value, failure) = await connect(new(reactor, target, endPoint, new RoundTrip(), login, Timeout));
                if (failure is null)
                    return (value, new(null, IsReachable: true));
                if (FindRejection(failure) is { } rejection)
                    return (default, rejection);
                firstReason ??= $"{target}: {Describe(failure)}";
            }

            firstReason ??= $"{target}: could not resolve host name";
        }

        return (default, new(firstReason, IsReachable: false));
    }

    private DatabaseLogin CreateLogin(DatabaseConfig entry, ServerCredentials credentials)
    {
        var login = DatabaseLogin.For(entry, tls, credentials) with
        {
            DbName = GetDbName(entry),
            Parameters = [new("application_name", "dcp check")],
        };

        // This user only finds out whether a host responds, unless the configuration has one of that name.
        var isPlaceholder =
            credentials is { User: DatabaseLogin.DefaultCheckUser, Secret.Kind: SecretKind.NoPassword }
            && entry.User is null;
        return isPlaceholder ? login.ForMonitoring() : login;
    }

    /// <summary>Null if the failure concerns the host, so that the next one is tried.</summary>
    private static Outcome? FindRejection(ConnectFailure failure) =>
        failure switch
        {
            { LoginFailure: { SqlState: not SqlState.CannotConnectNow } login } => new(failure.Reason.Text, true)
            {
                SqlState = login.ServerError?.SqlState,
                LacksPassword = login.Reason is not null,
            },
            { CertificateError: var (sqlState, _), IsUnreachable: false } => new($"TLS: {failure.Reason}", true)
            {
                SqlState = sqlState,
            },
            _ => null,
        };

    private static string Describe(ConnectFailure failure) =>
        failure.CheckResult switch
        {
            { IsTimeout: true } => $"no response within {Timeout.Base.TotalSeconds} s",
            _ when failure.Reason == CloseReason.TlsUnsupported =>
                "the server does not support TLS, but server_tls_sslmode requires it",
            { Code: "L6RSP" } => $"TLS: {failure.Reason}",
            var result => result.Info,
        };

    /// <summary>The secret is null if password_file or password_command gives no password.</summary>
    private async Task<(UserSecret? Secret, string? Problem)> GetSecretAsync(
        DatabaseConfig entry,
        Target target,
        string user
    )
    {
        var source = entry.PasswordSource;
        var result =
            source.File is { } pattern && UserFile.Resolve(pattern, user) is { } file
                ? ExpiringPasswordLogin.ReadPasswordFile(file)
            : source.Command is { } command && CommandTemplate.Expand(command, target, entry, user) is { } words
                ? await PasswordCommand.RunAsync(words, source.Timeout)
            : null;
        if (result is null)
            return (PoolCredentials.FindConfigured(config, entry, user) ?? UserSecret.NoPassword, null);
        return (result.Password is { } password ? UserSecret.Plain(password) : null, result.LogMessage);
    }
}
