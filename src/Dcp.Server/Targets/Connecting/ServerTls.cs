using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Targets;

/// <summary>The TLS settings for servers (server_tls_sslmode and its files). Immutable.</summary>
/// <param name="Client">The settings to offer and check; null with <see cref="SslMode.Disable"/>. Without a certificate
/// if each user has one.</param>
/// <param name="SettingsKey">The settings as one string. Servers opened under a different key have to be
/// replaced, also by the process that takes them over.</param>
internal sealed record ServerTls(SslMode Mode, TlsClientSettings? Client, string SettingsKey = "")
{
    internal static ServerTls Disabled { get; } = new(SslMode.Disable, null);

    /// <summary>
    /// TLS begins without a request (server_tls_sslnegotiation). As in libpq, only if the mode allows no unencrypted
    /// connection.
    /// </summary>
    internal bool UsesDirectTls { get; private init; }

    /// <summary>The certificates of the users; null if all users have the same one or none.</summary>
    internal UserCertificates? UserCertificates { get; private init; }

    /// <summary>
    /// Makes an attempt with one encryption, and with the other if the mode has two and the failure may depend on it.
    /// As in libpq, <c>allow</c> begins without encryption and <c>prefer</c> with it. Null after a success.
    /// </summary>
    internal async Task<TFailure?> TryEncryptionsAsync<TFailure>(
        Target target,
        SharedDeadline deadline,
        Func<Encryption, Task<TFailure?>> attempt
    )
        where TFailure : class, IAttemptFailure
    {
        (Encryption First, Encryption? Second) encryptions = (target.IsUnix ? SslMode.Disable : Mode) switch
        {
            SslMode.Disable => (Encryption.None, null),
            SslMode.Allow => (Encryption.None, Encryption.Required),
            SslMode.Prefer => (Encryption.IfOffered, Encryption.None),
            _ => (Encryption.Required, null),
        };
        var failure = await attempt(encryptions.First);
        if (
            failure is not { MayDependOnEncryption: true }
            || encryptions.Second is not { } second
            || deadline.IsExpired
        )
            return failure;
        var retryFailure = await attempt(second);

        // Of two rejections, the encrypted one is more useful. The other may only be about the encryption.
        return retryFailure is null || (retryFailure.IsRejected && (!failure.IsRejected || second != Encryption.None))
            ? retryFailure
            : failure;
    }

    /// <summary>
    /// The TLS settings for this user; no value if the user's certificate is invalid. On the reactor.
    /// </summary>
    internal async ValueTask<TlsLoadResult<TlsClientSettings>> GetForUserAsync(string user, Reactor reactor)
    {
        var now = reactor.Clock.GetUtcNow();
        if (UserCertificates is null)
            return new(Client, []);
        return UserCertificates.Find(user, now) is { } found
            ? new(found, [])
            : await reactor.OffloadAsync(() => UserCertificates.Load(user, now));
    }

    /// <summary>
    /// Reads the certificate files. Null if one of them is invalid; <paramref name="problems"/> then has the reason.
    /// </summary>
    internal static ServerTls? Load(PoolerSettings settings, List<string> problems)
    {
        var mode = settings.ServerTlsSslMode;
        var settingsKey = BuildSettingsKey(settings);
        if (mode == SslMode.Disable)
            return new ServerTls(mode, null, settingsKey);
        if (TlsSetup.LoadForServers(settings, problems) is not { } client)
            return null;
        return new ServerTls(mode, client, settingsKey)
        {
            UsesDirectTls = settings.ServerTlsSslNegotiation == SslNegotiation.Direct && mode >= SslMode.Require,
            UserCertificates = UserFile.IsPerUser(settings.ServerTlsCertFile)
                ? new UserCertificates(
                    client,
                    settings.ServerTlsCertFile,
                    TlsSetup.NullIfEmpty(settings.ServerTlsKeyFile)
                )
                : null,
        };
    }

    private static string BuildSettingsKey(PoolerSettings settings) =>
        string.Join(
            '\n',
            ValueKinds.SslMode.Format(settings.ServerTlsSslMode),
            ValueKinds.SslNegotiation.Format(settings.ServerTlsSslNegotiation),
            SettingsTable.Find("tls_records")!.Format(settings),
            settings.ServerTlsCaFile,
            settings.ServerTlsCertFile,
            settings.ServerTlsKeyFile,
            settings.ServerTlsProtocols.Text,
            settings.ServerTlsCiphers,
            settings.ServerTls13Ciphers
        );
}
