using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Reports a certificate of which the map admits several names. dcp signs the first one, which other tenants may have
/// too. Any other choice would change the names under which tenants have stored their rows. Any thread.
/// </summary>
internal static class AmbiguousIdentity
{
    private const string Subject = "identity=certificate";
    private const int MaxListedNames = 5;

    internal static void Report(ClientSession session, IReadOnlyList<string> names)
    {
        var entry = session.Host.Registry.Config.FindDatabase(session.DatabaseName);
        if (entry?.Identity is not { SettingName: not null, Source: IdentitySource.Certificate })
            return;

        Problem problem = new(ProblemKind.Users, Severity.Warning, Subject)
        {
            Summary =
                $"database {entry.Name} has identity=certificate, and the map admits several names of a certificate",
            Evidence =
                $"Its names include {string.Join(", ", names.Take(MaxListedNames))}. dcp signs {names[0]}, so all "
                + "tenants whose certificates begin with that name share their rows.",
            Remedy = "Make the map in auth_ident_file match only the tenant's name, and run RELOAD.",
        };
        if (session.Host.Log.Problems.Add(problem))
            session.Host.Log.Warn(problem.Text);
    }

    /// <summary>The map may be correct now. Otherwise, the next such login lists the problem again.</summary>
    internal static void OnReload(SessionHost host) => host.Log.Problems.Resolve(ProblemKind.Users, Subject);
}
