namespace Dcp.Server.Config;

/// <summary>Lists the files of a configuration, including those that are missing.</summary>
internal static class ConfigFiles
{
    /// <summary>Every file that a reload reads.</summary>
    internal static IEnumerable<string> All(DcpConfig config) =>
        NonTlsFiles(config).Concat(TlsFiles(config)).Distinct();

    /// <summary>The files with settings, users and access rules.</summary>
    internal static IEnumerable<string> NonTlsFiles(DcpConfig config)
    {
        var settings = config.Pooler;
        return config
            .Files.Concat(config.Hba.Files)
            .Concat(NonEmpty(settings.AuthFile, settings.AuthHbaFile, settings.AuthIdentFile, settings.PeerKey?.File))
            .Distinct();
    }

    /// <summary>dcp's own certificates, without those of authorities.</summary>
    internal static IEnumerable<string> Certificates(DcpConfig config) =>
        NonEmpty(config.Pooler.ClientTlsCertFile, config.Pooler.ServerTlsCertFile, config.Web?.TlsCertFile);

    /// <summary>Replaces each name with <c>%u</c> by the files that exist for it.</summary>
    internal static IEnumerable<string> ExpandPerUserFiles(IEnumerable<string> files) =>
        files.SelectMany(file => UserFile.IsPerUser(file) ? FindPerUser(file) : [file]).Distinct();

    private static IEnumerable<string> TlsFiles(DcpConfig config) =>
        Certificates(config)
            .Concat(
                NonEmpty(
                    config.Pooler.ClientTlsKeyFile,
                    config.Pooler.ClientTlsCaFile,
                    config.Pooler.ServerTlsKeyFile,
                    config.Pooler.ServerTlsCaFile,
                    config.Web?.TlsKeyFile
                )
            );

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
