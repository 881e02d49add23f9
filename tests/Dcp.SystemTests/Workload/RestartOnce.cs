using Dcp.SystemTests.Support;
using Dcp.Workload.Running;

namespace Dcp.SystemTests.Workload;

/// <summary>
/// Restarts the server after the first cycles, and stops the run when all clients have reconnected and completed more.
/// A report may predate the restart, so several healthy reports in a row are required.
/// </summary>
internal sealed class RestartOnce(PostgresServer server, int connections, CancellationTokenSource stop)
    : IProgress<RunProgress>
{
    private const int RequiredHealthyReports = 5;

    private bool _hasRestarted;
    private int _healthyReports;

    /// <summary>
    /// The time limit of a run that <see cref="RestartOnce"/> stops, in case the server does not come back.
    /// </summary>
    public static TimeSpan MaxDuration { get; } = TimeSpan.FromMinutes(5);

    /// <summary>Kills the server, as a power cut would, instead of stopping it.</summary>
    public bool KillsServer { get; init; }

    public Task? RestartTask { get; private set; }

    public long CyclesBeforeRestart { get; private set; }

    public long CyclesAtEnd { get; private set; }

    public void Report(RunProgress value)
    {
        if (RestartTask is null && value.Cycles > 0)
            RestartTask = RestartAsync();
        if (!Volatile.Read(ref _hasRestarted))
            CyclesBeforeRestart = value.Cycles;
        else if (value.OpenConnections != connections || value.Cycles <= CyclesBeforeRestart)
            _healthyReports = 0;
        else if (++_healthyReports == RequiredHealthyReports)
            stop.Cancel();
        CyclesAtEnd = value.Cycles;
    }

    private async Task RestartAsync()
    {
        await (KillsServer ? server.KillAsync() : server.StopAsync());
        await server.RestartAsync();
        Volatile.Write(ref _hasRestarted, true);
    }
}
