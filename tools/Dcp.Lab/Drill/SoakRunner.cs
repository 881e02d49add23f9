using Dcp.Cluster;

namespace Dcp.Lab.Drill;

/// <summary>
/// Runs CPU load in every host for a while. A busy host has not failed, so any fencing or failover is a false positive.
/// </summary>
internal sealed class SoakRunner(LabHosts hosts, Action<string> say, TimeProvider clock)
{
    private static readonly TimeSpan s_settle = TimeSpan.FromSeconds(120);

    // A client that timed out because of the load would be counted as a failure.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_tell = TimeSpan.FromMinutes(1);

    /// <summary>Runs the soak test. If it is interrupted, the report covers the time until then.</summary>
    internal async Task<SoakReport> RunAsync(TimeSpan length, CancellationToken cancellation)
    {
        await hosts.SettleAsync(s_settle, cancellation);
        var holder = hosts.Holders()[0].Name;
        var fencedBefore = FenceEvent.Read(hosts.Lab).Count;
        await using var probe = await ProbeClient.StartAsync(hosts);
        await probe.BeginAsync(s_patience, s_patience);
        var moves = 0;
        int burners;
        TimeSpan took;
        await using (var busy = await BusyLoad.StartInAsync(hosts))
        {
            burners = busy.Count;
            var told = clock.GetTimestamp();
            var began = told;
            while ((took = clock.GetElapsedTime(began)) < length && !cancellation.IsCancellationRequested)
            {
                await Task.Delay(s_look, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (hosts.Holders() is [var now] && now.Name != holder)
                {
                    moves++;
                    holder = now.Name;
                }

                if (clock.GetElapsedTime(told) < s_tell)
                    continue;
                told = clock.GetTimestamp();
                say($"{took.TotalMinutes:0} minutes, {Fencings(fencedBefore).Count} fencing actions, {moves} moves");
            }
        }

        var trouble = await FindTroubleAsync(cancellation);
        var end = await probe.CountAsync();
        return new SoakReport
        {
            Nodes = hosts.Nodes.Count,
            TokenMs = hosts.Info.TokenMs,
            Minutes = Math.Min(took.TotalMinutes, length.TotalMinutes),
            Burners = burners,
            Cores = Environment.ProcessorCount,
            Fenced = [.. Fencings(fencedBefore).Select(fencing => fencing.Host)],
            Moves = moves,
            LongestGapMs = end.LongestGapMs,
            Committed = end.Committed,
            TransactionsFailed = end.TransactionsFailed,
            RowsLost = end.RowsLost,
            Trouble = trouble,
        };
    }

    /// <summary>Waits until the cluster has settled. Returns the reason if it does not.</summary>
    private async Task<string?> FindTroubleAsync(CancellationToken cancellation)
    {
        try
        {
            await hosts.SettleAsync(s_settle, cancellation);
            return null;
        }
        catch (ClusterException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private List<FenceEvent> Fencings(int before) => [.. FenceEvent.Read(hosts.Lab).Skip(before)];
}
