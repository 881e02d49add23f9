using Dcp.Cluster;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Tools;

namespace Dcp.Lab;

/// <summary>Causes faults on a lab's hosts, and ends them.</summary>
internal sealed class LabFaults(LabHosts hosts)
{
    private static readonly TimeSpan s_moveLimit = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Moves the address by Pacemaker, as an administrator would; comes back when it is there. Null: to another host.
    /// </summary>
    internal async Task<string> MoveAsync(string? to, CancellationToken cancellation = default)
    {
        var holder = hosts.Holders() is [var first, ..] ? first : throw new ClusterException("no host has the address");
        var target = to is null
            ? hosts.Nodes.First(host => host.Name != holder.Name && host.Init is not null)
            : hosts.FindNode(to);
        if (target.Name == holder.Name)
            return target.Name;
        List<string> command = ["crm_resource", "--resource", ResourceNames.Vip(0)];
        Check(await target.RunAsync([.. command, "--move", "--node", target.Name], s_moveLimit, cancellation));
        try
        {
            for (
                var began = TimeProvider.System.GetTimestamp();
                !(target.Holds(LabPlan.Vip) && !holder.Holds(LabPlan.Vip));
                await Task.Delay(20, cancellation)
            )
            {
                if (TimeProvider.System.GetElapsedTime(began) > s_moveLimit)
                    throw new ClusterException($"the address did not move to {target.Name}");
            }
        }
        finally
        {
            // The wish has done its work; left behind, it would bind the address to that host for ever.
            await Polling.InsistAsync(async () =>
                Check(await target.RunAsync([.. command, "--clear"], cancellation: CancellationToken.None))
            );
        }

        return target.Name;
    }

    /// <summary>A crash: of the pooler alone, or of the whole host, as by a power cut.</summary>
    internal static async Task KillAsync(LabHost host, string part)
    {
        if (part == "dcp")
            ProcessSignal.Send(RequirePooler(host), ProcessSignal.Kill);
        else
            await host.PowerOffAsync();
    }

    /// <summary>
    /// Stops everything, or all of dcp, without ending it: the worst kind of failure, as connections stay open.
    /// </summary>
    internal static void Freeze(LabHost host, string part)
    {
        if (part == "dcp")
        {
            // The supervisor first: it would resume the pooler.
            var pooler = RequirePooler(host);
            if (LabProcesses.ParentOf(pooler) is { } supervisor)
                ProcessSignal.Send(supervisor, ProcessSignal.Stop);
            ProcessSignal.Send(pooler, ProcessSignal.Stop);
        }
        else
            host.SignalAll(ProcessSignal.Stop);
    }

    /// <summary>Cuts the host's cable, or only its way to the database.</summary>
    internal static async Task CutAsync(LabHost host, string part)
    {
        if (part == "db")
            Check(await host.RunAsync(["ip", "route", "replace", "unreachable", $"{LabPlan.DatabaseAddress}/32"]));
        else
            await host.SetLinkAsync(up: false);
    }

    /// <summary>Undoes all: mends the cable and the way to the database, thaws, and powers on.</summary>
    internal static async Task HealAsync(LabHost host)
    {
        if (host.Init is null)
        {
            await host.BootAsync();
            return;
        }

        host.SignalAll(ProcessSignal.Continue);
        await host.SetLinkAsync(up: true);
        await host.RunAsync(["ip", "route", "delete", "unreachable", $"{LabPlan.DatabaseAddress}/32"]);
    }

    private static int RequirePooler(LabHost host) =>
        host.Pooler() ?? throw new ClusterException($"dcp does not run on {host.Name}");

    private static void Check(ToolResult result)
    {
        if (!result.Ok)
            throw new ClusterException(result.Complaint);
    }
}
