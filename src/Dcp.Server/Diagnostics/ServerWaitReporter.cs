using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>Reports the clients that hold up PAUSE or a shutdown, as a problem. On the first reactor.</summary>
internal sealed class ServerWaitReporter(SessionHost host)
{
    private const string Subject = "server connections";
    private const int MaxNamedClients = 3;

    /// <summary>Number of samples in a row from which a wait is longer than ordinary transactions.</summary>
    private const int MinSamples = 3;

    private int _samples;

    /// <summary>The servers of these pools that PAUSE waits for. Any thread.</summary>
    internal static IEnumerable<ServerConnection> GetUnparked(IEnumerable<Pool> pools) =>
        pools.SelectMany(pool => pool.Snapshot().Servers).Where(server => !server.IsParked);

    /// <summary>Counts the servers, and names the clients that have held theirs longest. Any thread.</summary>
    internal static async Task<string> DescribeAsync(SessionHost host, IEnumerable<ServerConnection> servers)
    {
        HashSet<ServerConnection> awaited = [.. servers];
        var holders = await host.CollectAsync(session =>
            session.Lease.Server is { } server && awaited.Contains(server) ? ServerHolder.From(session) : null
        );
        var names = holders
            .OfType<ServerHolder>()
            .OrderBy(holder => holder.Since)
            .Take(MaxNamedClients)
            .Select(holder =>
                $"; {holder.Name} has been {holder.ActivityText} for {Finding.FormatDuration(holder.Duration)}"
            );
        return Printable.Sanitize(Plural.Format(awaited.Count, "server connection") + string.Concat(names));
    }

    /// <summary>Called once a second.</summary>
    internal void Sample()
    {
        var (isShutdown, pools) = (host.ShutdownRequest is not null, host.Pools.All);
        var isAll = isShutdown || host.Pools.IsAllPaused;
        List<ServerConnection>? servers = null;
        for (var i = 0; i < pools.Count; i++)
        {
            if (isAll || pools[i].Database.IsPaused)
                (servers ??= []).AddRange(GetUnparked([pools[i]]).Where(server => server.State != ServerState.Idle));
        }

        if (servers is { Count: > 0 })
        {
            if (++_samples >= MinSamples)
                _ = host.Log.WatchAsync(ReportAsync(isShutdown ? "the shutdown" : "PAUSE", servers), "diagnosis");
        }
        else if (_samples > 0)
        {
            _samples = 0;
            host.Log.Problems.Resolve(ProblemKind.Wait, Subject);
        }
    }

    private async Task ReportAsync(string waiter, List<ServerConnection> servers)
    {
        const string advice = "KILL_CLIENT disconnects a client.";
        var count = _samples == MinSamples ? 1 : 0;
        var text = $"{waiter} is waiting for {await DescribeAsync(host, servers)}.";
        if (_samples >= MinSamples && host.Log.Problems.Add(ProblemKind.Wait, Subject, text, count, advice))
            host.Log.Warn($"{text} {advice}");
    }
}
