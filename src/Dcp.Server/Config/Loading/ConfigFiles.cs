using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>Lists the files of a configuration, including those that are missing.</summary>
internal static class ConfigFiles
{
    /// <summary>Every file that a reload reads.</summary>
    internal static IEnumerable<string> All(DcpConfig config) =>
        NonTlsFiles(config).Concat(Named(config, FileRole.Tls)).Distinct();

    /// <summary>The files with settings, users, access rules and signing keys.</summary>
    internal static IEnumerable<string> NonTlsFiles(DcpConfig config) =>
        config.Files.Concat(config.Hba.Files).Concat(Named(config, FileRole.Shared)).Distinct();

    /// <summary>The files that settings name, according to the settings' declarations.</summary>
    internal static IEnumerable<string> Named(DcpConfig config, FileRole role)
    {
        return NonEmpty([
            .. Find(SettingsTable.All, [config.Pooler]),
            .. Find(DatabaseKeys.All, config.Entries),
            .. Find(UserKeys.All, config.Users.Values),
            .. Find(PeerKeys.All, config.Peers.Values),
            .. Find(FrontendKeys.All, config.Frontends),
            .. Find(WebKeys.All, [config.Web]),
            .. Find(MetricsKeys.All, [config.Metrics]),
        ]);

        IEnumerable<string?> Find<TModel>(IEnumerable<Key<TModel>> keys, IEnumerable<TModel?> models)
            where TModel : class =>
            keys.Where(key => key.FileRole == role).SelectMany(key => models.OfType<TModel>().Select(key.GetFile));
    }

    /// <summary>dcp's own certificates, without those of authorities.</summary>
    internal static IEnumerable<string> Certificates(DcpConfig config) =>
        NonEmpty([
            config.Pooler.ClientTlsCertFile,
            config.Pooler.ServerTlsCertFile,
            config.Web?.TlsCertFile,
            .. config.Entries.Select(entry => entry.Tls.CertFile),
        ]);

    /// <summary>Clients or databases see this certificate. The dashboard's does not count.</summary>
    internal static bool IsCertificateInUse(DcpConfig config, string file) =>
        (file == config.Pooler.ClientTlsCertFile && config.Pooler.ClientTlsSslMode != SslMode.Disable)
        || file == config.Pooler.ServerTlsCertFile
        || config.Entries.Any(entry => entry.Tls.CertFile == file);

    /// <summary>Replaces each name with <c>%u</c> by the files that exist for it.</summary>
    internal static IEnumerable<string> ExpandPerUserFiles(IEnumerable<string> files) =>
        files.SelectMany(file => UserFile.IsPerUser(file) ? FindPerUser(file) : [file]).Distinct();

    private static string[] FindPerUser(string file)
    {
        var directory = Path.GetDirectoryName(file) is { Length: > 0 } parent ? parent : ".";
        var pattern = Path.GetFileName(file).Replace("%u", "*", StringComparison.Ordinal);
        try
        {
            var directories = UserFile.IsPerUser(directory) ? FindPerUser(directory) : [directory];
            return
            [
                .. directories
                    .Where(Directory.Exists)
                    .SelectMany(folder => Directory.GetFileSystemEntries(folder, pattern))
                    .Order(StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static IEnumerable<string> NonEmpty(params string?[] names) =>
        names.OfType<string>().Where(name => name.Length > 0);
}
