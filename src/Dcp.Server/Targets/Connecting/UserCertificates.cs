using System.Collections.Concurrent;
using System.Globalization;
using Dcp.Net.Tls;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// One client certificate for each user that logs in to the database: server_tls_cert_file and server_tls_key_file with
/// <c>%u</c> in them. A user's files are read when its first server is opened, and kept until the next reload, until
/// they expire, or until the user is gone. Invalid files affect only that user, and are read again for its next server.
/// Any thread.
/// </summary>
/// <param name="baseClient">The other TLS settings, for all users.</param>
/// <param name="keyPath">Null if the certificate files also contain the keys.</param>
internal sealed class UserCertificates(TlsClientSettings baseClient, string certificatePath, string? keyPath)
{
    private readonly ConcurrentDictionary<string, TlsClientSettings> _tlsClientsByUser = new(StringComparer.Ordinal);

    /// <summary>The loaded certificate, if it is still valid; null if <see cref="Load"/> is needed.</summary>
    internal TlsClientSettings? Find(string user, DateTimeOffset now) =>
        _tlsClientsByUser.TryGetValue(user, out var client)
        && client.Validity is { } validity
        && now >= validity.From
        && now < validity.To
            ? client
            : null;

    internal void RemoveUsers(Predicate<string> isGone)
    {
        foreach (var (user, _) in _tlsClientsByUser)
        {
            if (isGone(user))
                _tlsClientsByUser.TryRemove(user, out _);
        }
    }

    /// <summary>Reads the files. Blocks.</summary>
    internal TlsLoadResult<TlsClientSettings> Load(string user, DateTimeOffset now)
    {
        if (UserFile.Resolve(certificatePath, user) is not { } certificateFile)
            return Invalid(
                $"the user name is not valid in a file name: allowed characters are {UserFile.UserNameRule}"
            );
        var keyFile = keyPath is null ? null : UserFile.Resolve(keyPath, user);
        if (KeyFile.CheckPermissions(keyFile ?? certificateFile) is { } problem)
            return Invalid(problem);
        var loadResult = baseClient.WithCertificate(certificateFile, keyFile);
        if (loadResult.Value is not { Validity: { } validity } client)
            return loadResult;
        if (now < validity.From)
            return Invalid($"{certificateFile}: not valid before {FormatTime(validity.From)}");
        if (now >= validity.To)
            return Invalid($"{certificateFile}: expired at {FormatTime(validity.To)}");
        _tlsClientsByUser[user] = client;
        return loadResult;
    }

    private static string FormatTime(DateTimeOffset time) =>
        time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static TlsLoadResult<TlsClientSettings> Invalid(string problem) => new(null, [problem]);
}
