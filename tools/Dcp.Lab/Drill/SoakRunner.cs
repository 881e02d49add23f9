using Dcp.Cluster;

namespace Dcp.Lab.Drill;

/// <summary>
/// Runs CPU load in every host for a while. A busy host has not failed, so any fencing or failover is a false positive.
/// </summary>
internal sealed class SoakRunner(LabHosts hosts, Action<string> log, TimeProvider clock)
{
    private static readonly TimeSpan s_settleTimeout = TimeSpan.FromSeconds(120);

    // A client that timed out because of the load would be counted as a failure.
    private static readonly TimeSpan s_clientTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_logInterval = TimeSpan.FromMinutes(1);

    /// <summary>Runs the soak test. If it is interrupted, the report covers the time until then.</summary>
    internal async Task<SoakReport> RunAsync(TimeSpan duration, CancellationToken cancellation)
    {
        await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
        var fencingCountBefore = FenceEvent.Read(hosts.Lab).Count;
        await using var probe = await ProbeController.StartAsync(hosts);
        await probe.BeginMeasurementAsync(s_clientTimeout, s_clientTimeout);
        await using MoveCounter moves = new(hosts, clock);
        int busyProcessCount;
        TimeSpan elapsed;
        await using (var busyLoad = await BusyLoad.StartInHostsAsync(hosts))
        {
            busyProcessCount = busyLoad.Count;
            var loggedAt = clock.GetTimestamp();
            var startedAt = loggedAt;
            while ((elapsed = clock.GetElapsedTime(startedAt)) < duration && !cancellation.IsCancellationRequested)
            {
                await Task.Delay(s_pollInterval, clock, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (clock.GetElapsedTime(loggedAt) < s_logInterval)
                    continue;
                loggedAt = clock.GetTimestamp();
                log(
                    $"{elapsed.TotalMinutes:0} minutes, {ReadFencings(fencingCountBefore).Count} fencing actions, {moves.Count} moves"
                );
            }
        }

        var problem = await FindProblemAsync(cancellation);
        var finalReport = await probe.GetFinalReportAsync(hosts.Database);
        return new SoakReport
        {
            Nodes = hosts.Nodes.Count,
            TokenMs = hosts.Info.TokenMs,
            Minutes = Math.Min(elapsed.TotalMinutes, duration.TotalMinutes),
            Burners = busyProcessCount,
            Cores = Environment.ProcessorCount,
            Fenced = [.. ReadFencings(fencingCountBefore).Select(fencing => fencing.Host)],
            Moves = moves.Count,
            LongestGapMs = finalReport.LongestGapMs,
            Committed = finalReport.Committed,
            TransactionsFailed = finalReport.Errors.Requests,
            RowsLost = finalReport.RowsLost,
            Trouble = problem,
        };
    }

    /// <summary>Waits until the cluster has settled. Returns the reason if it does not.</summary>
    private async Task<string?> FindProblemAsync(CancellationToken cancellation)
    {
        try
        {
            await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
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

    private List<FenceEvent> ReadFencings(int skipCount) => [.. FenceEvent.Read(hosts.Lab).Skip(skipCount)];
}
