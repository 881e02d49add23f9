using System.Net;

namespace Dcp.Server.Config.Checks;

/// <summary>
/// Finds entries whose hosts are this dcp itself. Their logins wait for each other until they time out.
/// </summary>
internal static class LoopChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        if (IsLoop(config, database))
            problems.Fault(
                $"{database.Targets[0]} is dcp's own address, so dcp would connect to itself in a loop; specify the "
                    + "database's host and port"
            );
    }

    /// <summary>
    /// An entry may lead to another one of the same dcp, as long as the last one leads to a database.
    /// </summary>
    internal static bool IsLoop(DcpConfig config, DatabaseConfig database)
    {
        HashSet<Position>? seen = null;
        for (var next = database; next is not null; next = config.FindDatabase(next.DbName))
        {
            if (next.Targets.Count == 0 || !next.Targets.All(target => IsOwn(config.Pooler, target)))
                return false;
            if (!(seen ??= []).Add(next.At))
                return true;
        }

        return false;
    }

    private static bool IsOwn(PoolerSettings settings, Target target) =>
        target.Port == settings.ListenPort
        && (
            target.IsUnix
                ? target.Host.TrimEnd('/') == settings.UnixSocketDir.TrimEnd('/')
                : settings.ListenAddr.Names.Any(own => Covers(Numeric(own), Numeric(target.Host)))
        );

    private static string Numeric(string host) => host == "localhost" ? "127.0.0.1" : host;

    private static bool Covers(string own, string host) =>
        own == host
        || (
            IPAddress.TryParse(host, out var address)
            && IPAddress.IsLoopback(address)
            && (own == "*" || own == (host.Contains(':') ? "::" : "0.0.0.0"))
        );
}
