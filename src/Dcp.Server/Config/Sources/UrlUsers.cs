using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>
/// Lets clients log in as the users of the URLs. A user without a password is admitted only with auth_type = trust,
/// because the database may know dcp by its address or certificate, which a client does not have.
/// </summary>
internal static class UrlUsers
{
    internal const string NoPasswordAdvice =
        $"choose one for clients with {DcpVariables.PasswordVariable}, or admit them without one with DCP_AUTH_TYPE=trust";

    internal const string ConflictError =
        "two URLs have different passwords for one user: use user= and password= in DCP_DATABASES";

    internal static void AddAll(List<LibpqUrl> urls, Position at, VariableEntries entries)
    {
        var chosenPassword = entries.ReadPassword(DcpVariables.PasswordVariable);
        var authType = entries.Find("auth_type")?.Value.ToLowerInvariant();

        // A stray PGUSER or PGPASSWORD must not add to the users that an operator has chosen.
        var usesDefaults =
            authType is ("scram-sha-256" or "md5" or "plain" or "trust") && !MayHaveOtherUsers(urls, entries);
        var usesDefaultUser = usesDefaults && urls.All(url => url["user"] is null);
        Dictionary<string, string?> passwords = new(StringComparer.Ordinal);
        foreach (var url in urls.Where(url => usesDefaultUser || url["user"] is not null))
        {
            LibpqLogin login = new(url.Parameters, name => usesDefaults ? entries.Variables[name] : null);
            var password = chosenPassword ?? login.FindCommonPassword(text => entries.Problems.Warning(at, text));
            if (
                !passwords.TryAdd(login.User, password)
                && passwords[login.User] != password
                && !entries.Problems.HasErrors
            )
                entries.Problems.Error(at, ConflictError);
        }

        var checksLogin = usesDefaults && entries.IsForLoginCheck;
        // If no user at all can log in, the configuration's error has this advice.
        var needsWarning = checksLogin || (usesDefaults && passwords.Values.Any(password => password is not null));
        foreach (var (user, password) in passwords)
        {
            var isAdmitted = password is not null || authType == "trust";
            if (isAdmitted || checksLogin)
                entries.AddUser(user, password ?? "");
            if (!isAdmitted && needsWarning)
                entries.Problems.Warning(
                    at,
                    $"a URL has no password, so 'dcp serve' does not admit its user: {NoPasswordAdvice}"
                );
        }
    }

    private static bool MayHaveOtherUsers(List<LibpqUrl> urls, VariableEntries entries) =>
        entries.HasFile
        || entries.Variables.HasAny(DcpVariables.UserListVariable, DcpVariables.DatabasesVariable)
        || entries.Find("auth_file") is { Value.Length: > 0 }
        || entries.Find("auth_user") is { Value.Length: > 0 }
        || urls.Any(url => url["auth_user"] is not null);
}
