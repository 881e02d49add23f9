using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>The changes that a join makes to Corosync and Pacemaker on this host, and their reversal.</summary>
internal sealed class DaemonChange(bool wereRunning)
{
    private static readonly string[] s_reloadCommand = ["corosync-cfgtool", "-R"];

    private bool _hasStopped;
    private bool _hasStarted;
    private bool _hasReloaded;

    internal bool HasChanged => _hasStarted || _hasReloaded;

    internal string Description =>
        _hasStarted ? "started Corosync and Pacemaker"
        : _hasReloaded ? "reloaded Corosync's configuration; nothing was restarted"
        : "Corosync and Pacemaker are already running";

    internal async Task StopAsync()
    {
        if (!wereRunning)
            return;
        _hasStopped = true;
        await ClusterDaemons.StopAsync();
    }

    internal async Task StartAsync()
    {
        _hasStarted = true;
        await ClusterDaemons.StartAsync();
    }

    /// <summary>
    /// Changes members, addresses and times in the running Corosync. A restart would stop all resources here.
    /// </summary>
    internal async Task ReloadAsync()
    {
        _hasReloaded = true;
        await ExternalTool.GetOutputAsync(s_reloadCommand);
    }

    /// <summary>Restores the daemons after the old files were restored.</summary>
    internal async Task RollbackAsync()
    {
        if (wereRunning && (_hasStarted || _hasStopped))
            await ClusterDaemons.StartAsync();
        else if (_hasStarted)
            await ClusterDaemons.StopAsync();
        else if (_hasReloaded)
            await ExternalTool.RunAsync(s_reloadCommand, ExternalTool.DefaultTimeout);
    }
}
