namespace Dcp.Server.Config.Validation;

/// <summary>
/// Checks certificates with one file for each user (<c>%u</c>): that the names of the files match, and that the files
/// exist for users named in the configuration. Other users' files are looked for at their login, and a missing one is
/// an error only for that user.
/// </summary>
internal static class UserFileChecks
{
    private const string CertificateSetting = "server_tls_cert_file";
    private const string KeySetting = "server_tls_key_file";

    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var settings = config.Pooler;
        if (!UserFile.IsPerUser(settings.ServerTlsCertFile))
        {
            draft.Problems.Error(
                draft.GetPosition(KeySetting),
                $"{KeySetting} contains %u but {CertificateSetting} does not: use it in both or neither"
            );
            return;
        }
        if (settings.ServerTlsKeyFile.Length > 0 && !UserFile.IsPerUser(settings.ServerTlsKeyFile))
        {
            draft.Problems.Error(
                draft.GetPosition(CertificateSetting),
                $"{CertificateSetting} contains %u but {KeySetting} does not: use it in both or neither"
            );
            return;
        }
        (string Setting, string File)[] files =
        [
            (CertificateSetting, settings.ServerTlsCertFile),
            (KeySetting, settings.ServerTlsKeyFile),
        ];
        foreach (var (setting, file) in files.Where(item => item.File.Length > 0))
            CheckFolder(draft, setting, file);
        foreach (var (user, at) in GetConfiguredUsers(config, draft).DistinctBy(item => item.User))
        {
            foreach (var (setting, file) in files.Where(item => item.File.Length > 0))
                CheckExists(draft, setting, file, user, at);
        }
    }

    private static void CheckFolder(ConfigDraft draft, string setting, string file)
    {
        var folder = Path.GetDirectoryName(file);
        if (!string.IsNullOrEmpty(folder) && !UserFile.IsPerUser(folder) && !Directory.Exists(folder))
            draft.Problems.Error(
                draft.GetPosition(setting),
                $"TLS setup failed: {setting}: directory {folder} does not exist"
            );
    }

    private static void CheckExists(ConfigDraft draft, string setting, string file, string user, Position at)
    {
        var userFile = UserFile.Resolve(file, user);
        if (userFile is null)
            draft.Problems.Warning(
                at,
                $"user \"{user}\" cannot have a {setting}: a user name in a file name may contain {UserFile.UserNameRule}"
            );
        else if (!File.Exists(userFile))
            draft.Problems.Warning(
                at,
                $"user \"{user}\" cannot log in to the database with a certificate: {setting} {userFile}: No such file or directory"
            );
    }

    /// <summary>The users that servers log in as because of entries and settings.</summary>
    private static IEnumerable<(string User, Position At)> GetConfiguredUsers(DcpConfig config, ConfigDraft draft)
    {
        if (config.Pooler.AuthUser is { Length: > 0 } authUser)
            yield return (authUser, draft.GetPosition("auth_user"));
        foreach (var database in config.Entries)
        {
            foreach (var user in (string?[])[database.User, database.AuthUser])
            {
                if (!string.IsNullOrEmpty(user))
                    yield return (user, database.At);
            }
        }
    }
}
