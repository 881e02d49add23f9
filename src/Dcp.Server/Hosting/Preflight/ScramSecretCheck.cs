using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Hosting;

/// <summary>
/// Finds SCRAM secrets in auth_file that are not the database's own. Such a user logs in to dcp, but dcp cannot log in
/// to the database: the client's keys fit only the salt of the secret in the file.
/// </summary>
internal static class ScramSecretCheck
{
    /// <summary>Limit of users for each database server. Each one takes a connection.</summary>
    private const int MaxUsers = 200;

    /// <param name="hasFailed">An entry already has an error, which a failed check would only repeat.</param>
    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(
        DcpConfig config,
        DirectLogin login,
        Func<DatabaseConfig, bool> hasFailed
    )
    {
        List<(string User, ScramVerifier Secret)> secrets = [];
        foreach (var user in config.Secrets.Names)
        {
            if (config.Secrets.Find(user)!.Verifier is { } secret)
                secrets.Add((user, secret));
        }

        ProblemList allProblems = new();
        foreach (var group in HostGroup.CreateAll(config))
        {
            if (group.Entries.OrderBy(hasFailed).FirstOrDefault(LogsInAsClient) is not { } entry)
                continue;
            EntryProblems problems = new(allProblems, entry.At, group.Name);
            List<(string User, string Reason)> unverifiedUsers = [];
            foreach (var (user, secret) in secrets.Take(MaxUsers))
            {
                var (challenge, (reason, isReachable)) = await login.GetChallengeAsync(entry, user);
                if (reason is not null)
                    unverifiedUsers.Add((user, reason));
                if (!isReachable)
                    break;
                if (challenge is not null && !Matches(secret, challenge))
                    Report(config, user, problems);
            }

            if (hasFailed(entry))
                continue;
            if (unverifiedUsers is [var first, ..])
                problems.Warning($"could not verify all secrets in auth_file: user \"{first.User}\": {first.Reason}");
            else if (secrets.Count > MaxUsers)
                problems.Warning($"only {MaxUsers} secrets in auth_file were verified");
        }

        return allProblems.ToList();
    }

    private static bool LogsInAsClient(DatabaseConfig entry) => entry is { User: null, PasswordSource.IsSet: false };

    private static bool Matches(ScramVerifier secret, string challenge) =>
        challenge.Split(',') is [_, var salt, var iterations, ..]
        && salt == $"s={Convert.ToBase64String(secret.Salt)}"
        && iterations == $"i={secret.Iterations}";

    private static void Report(DcpConfig config, string user, EntryProblems problems)
    {
        var text =
            $"user \"{user}\" cannot log in: the role does not exist, or its SCRAM secret differs from auth_file; "
            + "copy rolpassword from pg_authid, or use the plain-text password";
        // Users of the console often have no role in the database. Others may be meant for another entry.
        if (config.IsConsoleUser(user))
            problems.Note(text);
        else if (config.Entries.All(LogsInAsClient) && HostGroup.CreateAll(config).Count == 1)
            problems.Error(text);
        else
            problems.Warning(text);
    }
}
