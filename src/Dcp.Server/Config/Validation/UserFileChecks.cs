namespace Dcp.Server.Config.Validation;

/// <summary>
/// Checks certificates with one file for each user (<c>%u</c>): that the names of the files match, and that the files
/// exist for users named in the configuration. Other users' files are looked for at their login, and a missing one is
/// an error only for that user.
/// </summary>
internal sealed class UserFileChecks(ProblemList problems, Func<string, Position> getPosition)
{
    private const string CertificateSetting = "server_tls_cert_file";
    private const string KeySetting = "server_tls_key_file";

    public void Run(PoolerSettings settings, IEnumerable<DatabaseConfig> entries)
    {
        if (!UserFile.IsPerUser(settings.ServerTlsCertFile))
        {
            problems.Error(
                getPosition(KeySetting),
                $"{KeySetting} contains %u but {CertificateSetting} does not: use it in both or neither"
            );
            return;
        }
        if (settings.ServerTlsKeyFile.Length > 0 && !UserFile.IsPerUser(settings.ServerTlsKeyFile))
        {
            problems.Error(
                getPosition(CertificateSetting),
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
            CheckFolder(setting, file);
        foreach (var (user, at) in GetConfiguredUsers(settings, entries).DistinctBy(item => item.User))
        {
            foreach (var (setting, file) in files.Where(item => item.File.Length > 0))
                CheckExists(setting, file, user, at);
        }
    }

    private void CheckFolder(string setting, string file)
    {
        var folder = Path.GetDirectoryName(file);
        if (!string.IsNullOrEmpty(folder) && !UserFile.IsPerUser(folder) && !Directory.Exists(folder))
            problems.Error(getPosition(setting), $"TLS setup failed: {setting}: directory {folder} does not exist");
    }

    private void CheckExists(string setting, string file, string user, Position at)
    {
        var userFile = UserFile.Resolve(file, user);
        if (userFile is null)
            problems.Warning(
                at,
                $"user \"{user}\" cannot have a {setting}: a user name in a file name may contain {UserFile.UserNameRule}"
            );
        else if (!File.Exists(userFile))
            problems.Warning(
                at,
                $"user \"{user}\" cannot log in to the database with a certificate: {setting} {userFile}: No such file or directory"
            );
    }

    /// <summary>The users that servers log in as because of entries and settings.</summary>
    private IEnumerable<(string User, Position At)> GetConfiguredUsers(
        PoolerSettings settings,
        IEnumerable<DatabaseConfig> entries
    )
    {
        if (settings.AuthUser is { Length: > 0 } authUser)
            yield return (authUser, getPosition("auth_user"));
        foreach (var database in entries)
        {
            foreach (var user in (string?[])[database.User, database.AuthUser])
            {
                if (!string.IsNullOrEmpty(user))
                    yield return (user, database.At);
            }
        }
    }
}
