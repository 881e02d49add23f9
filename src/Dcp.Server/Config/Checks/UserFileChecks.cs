namespace Dcp.Server.Config.Checks;

/// <summary>
/// Checks certificates with one file for each user (<c>%u</c>): that the names of the files match, and that the files
/// exist for users named in the configuration. Other users' files are looked for at their login, and a missing one is
/// an error only for that user.
/// </summary>
internal static class UserFileChecks
{
    private const string Certificate = "server_tls_cert_file";
    private const string Key = "server_tls_key_file";

    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        if (!UserFile.IsOne(pooler.ServerTlsCertFile))
        {
            draft.Problems.Error(
                draft.PositionOf(Key),
                $"{Key} contains %u but {Certificate} does not: use it in both or neither"
            );
            return;
        }
        if (pooler.ServerTlsKeyFile.Length > 0 && !UserFile.IsOne(pooler.ServerTlsKeyFile))
        {
            draft.Problems.Error(
                draft.PositionOf(Certificate),
                $"{Certificate} contains %u but {Key} does not: use it in both or neither"
            );
            return;
        }
        (string Setting, string File)[] files =
        [
            (Certificate, pooler.ServerTlsCertFile),
            (Key, pooler.ServerTlsKeyFile),
        ];
        foreach (var (setting, file) in files.Where(named => named.File.Length > 0))
            Folder(draft, setting, file);
        foreach (var (user, at) in NamedUsers(config, draft).DistinctBy(named => named.User))
        {
            foreach (var (setting, file) in files.Where(named => named.File.Length > 0))
                Present(draft, setting, file, user, at);
        }
    }

    private static void Folder(ConfigDraft draft, string setting, string file)
    {
        var folder = Path.GetDirectoryName(file);
        if (!string.IsNullOrEmpty(folder) && !UserFile.IsOne(folder) && !Directory.Exists(folder))
            draft.Problems.Error(
                draft.PositionOf(setting),
                $"TLS setup failed: {setting}: directory {folder} does not exist"
            );
    }

    private static void Present(ConfigDraft draft, string setting, string file, string user, Position at)
    {
        var own = UserFile.Of(file, user);
        if (own is null)
            draft.Problems.Warning(
                at,
                $"user \"{user}\" cannot have a {setting}: a user name in a file name may contain {UserFile.Allowed}"
            );
        else if (!File.Exists(own))
            draft.Problems.Warning(
                at,
                $"user \"{user}\" cannot log in to the database with a certificate: {setting} {own}: No such file or directory"
            );
    }

    /// <summary>The users that servers log in as because of entries and settings.</summary>
    private static IEnumerable<(string User, Position At)> NamedUsers(DcpConfig config, ConfigDraft draft)
    {
        if (config.Pooler.AuthUser is { Length: > 0 } asker)
            yield return (asker, draft.PositionOf("auth_user"));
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
