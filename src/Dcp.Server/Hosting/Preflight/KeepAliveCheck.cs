using System.Globalization;
using System.Net;
using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Advice about clients that vanish without closing their connection, for instance because of a network failure, a
/// sleeping laptop or a killed container. Until dcp notices, such a client keeps its transaction, with its server and
/// its locks.
/// </summary>
internal static class KeepAliveCheck
{
    internal const string Remedy =
        "tcp_keepidle = 60, tcp_keepintvl = 10 and tcp_keepcnt = 3 reduce that to 90 seconds";

    /// <summary>No advice is given if a dead client is detected within this time.</summary>
    private static readonly TimeSpan s_acceptableDelay = TimeSpan.FromMinutes(10);

    /// <summary>Returns a note, unless clients cannot vanish or dcp notices it soon.</summary>
    internal static IEnumerable<ConfigProblem> Check(DcpConfig config, string file)
    {
        var settings = config.Pooler;
        var addresses = settings.ListenAddr.Names.Concat(
            config.EntryListenAddresses.Keys.Where(address => !address.IsUnix).Select(address => address.Host)
        );
        if (!config.Entries.Any() || !addresses.Any(IsExternal))
            yield break;
        var detectionTime = GetDetectionTime(settings, ReadSysctl);
        if (detectionTime <= s_acceptableDelay)
            yield break;
        var at = config.SettingPositions.GetValueOrDefault(
            "tcp_keepidle",
            config.SettingPositions.GetValueOrDefault("listen_addr", new Position(file, 0))
        );
        var durationText =
            detectionTime == TimeSpan.MaxValue ? "until dcp exits" : $"for {FormatDuration(detectionTime)}";
        yield return new ConfigProblem(
            ProblemSeverity.Note,
            at.File,
            at.Line,
            $"a client that becomes unreachable in a transaction holds its server connection and locks {durationText}; {Remedy}"
        );
    }

    /// <summary>Longest time for which an idle transaction outlives its client.</summary>
    /// <param name="readSysctl">Returns the system's value of a setting that the configuration does not set, in seconds
    /// or probes.</param>
    internal static TimeSpan GetDetectionTime(PoolerSettings settings, Func<string, int> readSysctl)
    {
        var detectionTime = TimeSpan.MaxValue;
        if (settings.TcpKeepAlive)
        {
            var idle = GetOrSysctl(settings.TcpKeepIdle, "tcp_keepalive_time");
            var interval = GetOrSysctl(settings.TcpKeepIntvl, "tcp_keepalive_intvl");
            detectionTime =
                idle
                + (interval * (settings.TcpKeepCnt > 0 ? settings.TcpKeepCnt : readSysctl("tcp_keepalive_probes")));
        }

        foreach (var limit in (ReadOnlySpan<TimeSpan>)[settings.IdleTransactionTimeout, settings.TransactionTimeout])
        {
            if (limit > TimeSpan.Zero && limit < detectionTime)
                detectionTime = limit;
        }

        return detectionTime;

        TimeSpan GetOrSysctl(TimeSpan configured, string name) =>
            configured > TimeSpan.Zero ? configured : TimeSpan.FromSeconds(readSysctl(name));
    }

    /// <summary>Clients on other hosts can reach the address.</summary>
    private static bool IsExternal(string address) =>
        address != "localhost" && !(IPAddress.TryParse(address, out var ip) && IPAddress.IsLoopback(ip));

    private static int ReadSysctl(string name)
    {
        if (int.TryParse(KernelFile.Read($"/proc/sys/net/ipv4/{name}"), CultureInfo.InvariantCulture, out var value))
            return value;

        // Linux's defaults.
        return name switch
        {
            "tcp_keepalive_time" => 7200,
            "tcp_keepalive_intvl" => 75,
            _ => 9,
        };
    }

    private static string FormatDuration(TimeSpan time) =>
        time.TotalHours >= 1 ? $"{(int)time.TotalHours} h {time.Minutes} min" : $"{(int)time.TotalMinutes} min";
}
