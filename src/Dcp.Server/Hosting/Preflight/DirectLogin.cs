using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Client;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Hosting;

/// <summary>
/// Connects <c>dcp check --ask</c> to the database of an entry. It needs no reactor, and follows server_tls_sslmode as
/// the entry's servers do.
/// </summary>
internal static class DirectLogin
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <param name="FailureReason">The reason for the failure; null after a success.</param>
    /// <param name="IsReachable">A host has answered, if only with an error.</param>
    internal readonly record struct Outcome<T>(T? Value, string? FailureReason, bool IsReachable)
    {
        /// <summary>The SQLSTATE of the database's error; null if there is none.</summary>
        internal string? SqlState { get; init; }

        /// <summary>The database wants a password, and dcp has none of a kind that it can use.</summary>
        internal bool LacksPassword { get; init; }
    }

    /// <summary>Logs in and runs the action.</summary>
    /// <param name="user">Overrides the entry's user.</param>
    internal static Task<Outcome<T>> RunAsync<T>(
        DcpConfig config,
        DatabaseConfig entry,
        Func<SimpleQueryClient, CancellationToken, Task<T>> action,
        string? user = null
    ) => TryHostsAsync(entry, async target =>
        {
            user ??= entry.User!;
            var secret = await GetSecretAsync(config, entry, target, user);
            using CancellationTokenSource timeout = new(s_timeout);
            var settings = CreateSettings(config, target, user, GetDatabase(entry)) with
            {
                Secret = secret,
                AuthPolicy = entry.AuthPolicy,
            };
            using var client = await SimpleQueryClient.ConnectAsync(settings, timeout.Token);
            return await action(client, timeout.Token);
        });

    /// <summary>Asks for the SCRAM challenge of a user, without a login.</summary>
    internal static Task<Outcome<string?>> GetChallengeAsync(DcpConfig config, DatabaseConfig entry, string user) =>
        TryHostsAsync(entry, async target =>
        {
            using CancellationTokenSource timeout = new(s_timeout);
            return await ScramChallenge.FetchAsync(
                CreateSettings(config, target, user, GetDatabase(entry)),
                timeout.Token
            );
        });

    /// <summary>The entry leads to whichever database a client names.</summary>
    internal static bool IsWildcard(DatabaseConfig entry) =>
        WildcardEntry.IsWildcard(entry.Name) && entry.DbNameAsWritten is null;

    private static string GetDatabase(DatabaseConfig entry) => IsWildcard(entry) ? "postgres" : entry.DbName;

    private static async Task<Outcome<T>> TryHostsAsync<T>(DatabaseConfig entry, Func<Target, Task<T>> action)
    {
        string? reason = null;
        foreach (var target in entry.Targets)
        {
            try
            {
                return new(await action(target), null, IsReachable: true);
            }
            catch (ServerErrorException rejection) when (rejection.SqlState != SqlState.CannotConnectNow)
            {
                return new(default, rejection.Message, IsReachable: true) { SqlState = rejection.SqlState };
            }
            catch (LoginRefusedException rejection)
            {
                var lacksPassword = rejection.Message.EndsWith("wrong password type", StringComparison.Ordinal);
                return new(default, rejection.Message, IsReachable: true) { LacksPassword = lacksPassword };
            }
            catch (Exception e) when (e is IOException or SocketException or ServerErrorException)
            {
                reason ??= $"{target}: {e.Message}";
            }
            catch (OperationCanceledException)
            {
                reason ??= $"{target}: no response within {s_timeout.TotalSeconds} s";
            }
        }

        return new(default, reason, IsReachable: false);
    }

    /// <exception cref="LoginRefusedException">password_file or password_command gives no password.</exception>
    private static async Task<UserSecret?> GetSecretAsync(
        DcpConfig config,
        DatabaseConfig entry,
        Target target,
        string user
    )
    {
        var source = entry.PasswordSource;
        var result =
            source.File is { } pattern && UserFile.Resolve(pattern, user) is { } file
                ? ExpiringPasswordLogin.ReadPasswordFile(file)
            : source.Command is { } command && CommandTemplate.Expand(command, target, entry.DbName, user) is { } words
                ? await PasswordCommand.RunAsync(words, source.Timeout)
            : null;
        return result is null
            ? ((entry.User == user ? entry.Password : null) ?? config.Secrets.Find(user))?.Parsed
            : UserSecret.Plain(result.Password ?? throw new LoginRefusedException($"no password: {result.LogMessage}"));
    }

    private static SimpleQuerySettings CreateSettings(DcpConfig config, Target target, string user, string database)
    {
        EndPoint endPoint = target.IsUnix
            ? SimpleQuerySettings.CreateUnixEndPoint(target.SocketPath)
            : new DnsEndPoint(target.Host, target.Port);
        return new SimpleQuerySettings(endPoint, user, database, null, "dcp check")
        {
            Encrypt =
                target.IsUnix || config.Pooler.ServerTlsSslMode == SslMode.Disable
                    ? null
                    : (stream, cancellation) => EncryptAsync(stream, config.Pooler, target.Host, user, cancellation),
        };
    }

    private static async Task<Stream> EncryptAsync(
        Stream stream,
        PoolerSettings settings,
        string host,
        string user,
        CancellationToken cancellation
    )
    {
        ArrayBufferWriter<byte> request = new();
        FrontendMessages.WriteSslRequest(request);
        await stream.WriteAsync(request.WrittenMemory, cancellation);
        // Exactly one byte: unencrypted data after it must not be read as if it had arrived through TLS.
        var response = new byte[1];
        await stream.ReadExactlyAsync(response, cancellation);
        if (response[0] != (byte)'S')
            return settings.ServerTlsSslMode is SslMode.Allow or SslMode.Prefer
                ? stream
                : throw new IOException("the server does not support TLS, but server_tls_sslmode requires it");
        SslStream sslStream = new(stream);
        try
        {
            await sslStream.AuthenticateAsClientAsync(CreateTlsOptions(settings, host, user), cancellation);
            return sslStream;
        }
        catch (Exception e) when (e is AuthenticationException or CryptographicException)
        {
            await sslStream.DisposeAsync();
            throw new IOException($"TLS: {e.Message}", e);
        }
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(PoolerSettings settings, string host, string user)
    {
        var ignoredErrors = settings.ServerTlsSslMode switch
        {
            SslMode.VerifyFull => SslPolicyErrors.None,
            SslMode.VerifyCa => SslPolicyErrors.RemoteCertificateNameMismatch,
            _ => ~SslPolicyErrors.None,
        };
        X509ChainPolicy policy = new()
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (TlsSetup.NullIfEmpty(settings.ServerTlsCaFile) is { } caFile)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.ImportFromPemFile(caFile);
        }

        return new SslClientAuthenticationOptions
        {
            TargetHost = host,
            CertificateChainPolicy = policy,
            RemoteCertificateValidationCallback = (_, _, _, errors) =>
                (errors & ~ignoredErrors) == SslPolicyErrors.None,
            ClientCertificateContext = ResolveFile(settings.ServerTlsCertFile) is { } certificateFile
                ? new TlsFiles { CertificateFile = certificateFile, KeyFile = ResolveFile(settings.ServerTlsKeyFile) }
                    .LoadCertificate()
                    .Value
                : null,
        };

        string? ResolveFile(string pattern) => pattern.Length == 0 ? null : UserFile.Resolve(pattern, user);
    }
}
