using System.Net;

namespace Dcp.Server.Config.Validation;

/// <summary>
/// Finds entries whose hosts are this dcp itself. Their logins wait for each other until they time out.
/// </summary>
internal static class LoopChecks
{
    internal static void Check(DcpConfig config, DatabaseConfig database, EntryProblems problems)
    {
        if (IsLoop(config, database))
            problems.ErrorIfStrict(
                $"{database.Targets[0]} is dcp's own address, so dcp would connect to itself in a loop; specify the "
                    + "database's host and port"
            );
    }

    /// <summary>
    /// An entry may lead to another one of the same dcp, as long as the last one leads to a database.
    /// </summary>
    internal static bool IsLoop(DcpConfig config, DatabaseConfig database)
    {
        HashSet<Position>? visitedEntries = null;
        for (var entry = database; entry is not null; entry = config.FindDatabase(entry.DbName))
        {
            if (entry.Targets.Count == 0 || !entry.Targets.All(target => IsSelf(config.Pooler, target)))
                return false;
            if (!(visitedEntries ??= []).Add(entry.At))
                return true;
        }

        return false;
    }

    private static bool IsSelf(PoolerSettings settings, Target target) =>
        target.Port == settings.ListenPort
        && (
            target.IsUnix
                ? target.Host.TrimEnd('/') == settings.UnixSocketDir.TrimEnd('/')
                : settings.ListenAddr.Names.Any(listenHost =>
                    ListenHostCovers(ToNumericHost(listenHost), ToNumericHost(target.Host))
                )
        );

    private static string ToNumericHost(string host) => host == "localhost" ? "127.0.0.1" : host;

    private static bool ListenHostCovers(string listenHost, string host) =>
        listenHost == host
        || (
            IPAddress.TryParse(host, out var address)
            && IPAddress.IsLoopback(address)
            && (listenHost == "*" || listenHost == (host.Contains(':') ? "::" : "0.0.0.0"))
        );
}
