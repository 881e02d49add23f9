using Dcp.Cluster.Pacemaker;
using Dcp.Workload;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Workloads.Ledger;

namespace Dcp.Lab.Experiment;

/// <summary>Runs the ledger workload through the VIP, and cuts the power of the host that holds it.</summary>
internal sealed class PowerCut(ExperimentSite site, IProgress<RunProgress> progress, TimeProvider clock)
    : IProgress<RunProgress>
{
    /// <summary>A slow machine's rate. The run lasts until all clients can have logged in again.</summary>
    private const int LoginsPerSecond = 100;

    /// <summary>In a longer attempt, TCP's backoff would delay a client for seconds after the VIP is back.</summary>
    private const string ConnectTimeout = "connect_timeout=4";

    private static readonly TimeSpan s_cutAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_minDuration = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource _due = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Report(RunProgress value)
    {
        if (value.Elapsed >= s_cutAfter)
            _due.TrySetResult();
        progress.Report(value);
    }

    internal async Task<RunResult> RunAsync(RunOptions options, CancellationToken cancellation)
    {
        // A lab's host boots in a second, and would then reset its old connections much sooner than a real one.
        await using var bootDelay = File.Create(site.Hosts.Lab.DelayBootFile, 1, FileOptions.DeleteOnClose);
        var duration = s_minDuration + TimeSpan.FromSeconds(options.Connections / LoginsPerSecond);
        var uri = $"{options.Uri}{(options.Uri.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{ConnectTimeout}";
        options = options with { Duration = duration, Uri = uri };
        var running = new WorkloadRunner(clock).RunAsync(options, this, cancellation);
        if (await Task.WhenAny(_due.Task, running) == running)
            return await running;

        var (holder, cutAt) = (site.Holder, clock.GetUtcNow());
        await holder.PowerOffAsync();
        while (!running.IsCompleted && site.Hosts.GetVipHolders().Count == 0)
            await Task.Delay(s_pollInterval, clock, CancellationToken.None);
        DateTimeOffset? movedAt = running.IsCompleted ? null : clock.GetUtcNow();

        var run = await running;
        var ledger = await ConnectionFactory.WithConnectionAsync(
            PostgresUri.Parse(site.TablesUri),
            "dcp experiment",
            null,
            (connection, _) => LedgerAudit.ReadTotalsAsync(connection, RequestCounts.From(run).Answered, cancellation),
            cancellation
        );
        return run with
        {
            Failover = new(
                holder.Name,
                (cutAt - run.StartTime).TotalSeconds,
                ledger,
                (movedAt - run.StartTime)?.TotalSeconds,
                holder.Name == site.Hosts.Nodes[0].Name ? HostKind.Virtual.FencingDelaySeconds : 0
            ),
        };
    }
}
