using System.Globalization;
using System.Net;
using Dcp.Cluster;
using Dcp.Cluster.Processes;
using Dcp.Workload.Database;

namespace Dcp.Lab;

/// <summary>
/// A lab's PostgreSQL: a primary, and optionally a standby. Replication is synchronous, so a failover must not lose a
/// committed row. Methods throw <see cref="ClusterException"/> if a step fails.
/// </summary>
internal sealed class LabDatabase(LabDirectory lab, LabInfo info)
{
    private const string RejectionMark = "reject # injected";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(120);

    internal IReadOnlyList<LabHost> Hosts { get; } =
    [.. LabPlan.DatabaseHosts(info).Select(name => new LabHost(lab, name))];

    internal LabHost Primary =>
        Hosts.FirstOrDefault(host => host.InitPid is not null && !IsStandby(host))
        ?? throw new ClusterException("the lab has no primary database; recreate it with 'dcp lab down' and 'up'");

    internal IPAddress PrimaryAddress => LabPlan.GetAddress(Primary.Name);

    /// <summary>Holds an experiment's database, because /run is usually small and in memory.</summary>
    internal static string GetDiskDirectory(LabDirectory lab) => $"/var/lib/dcp-lab-{lab.Name}";

    /// <summary>The primary's postmaster, as this machine numbers it.</summary>
    internal int? FindPid() =>
        Primary.InitPid is { } initPid
            ? LabProcesses
                .FindInNamespace(initPid)
                .Where(pid =>
                    LabProcesses.GetParentPid(pid) == initPid && LabProcesses.ReadCommandLine(pid).Contains("-D")
                )
                .Cast<int?>()
                .FirstOrDefault()
            : null;

    internal async Task CreateAsync(CancellationToken cancellation)
    {
        await Hosts[0].BootAsync();
        await RunDatabaseScriptAsync(
            Hosts[0],
            info.IsExperiment ? ["create", GetDiskDirectory(lab)] : ["create"],
            cancellation
        );
        await QueryAsync($"create role {LabPlan.User} login superuser", cancellation);
        await QueryAsync($"create database {LabPlan.DatabaseName} owner {LabPlan.User}", cancellation);
        if (info.IsProduction)
        {
            await QueryAsync(ProductionSetup.Sql, cancellation, LabPlan.DatabaseName);
            await ProductionSetup.WriteDatabaseFilesAsync(GetDataDirectory(Primary), info);
            await RestartAsync();
        }

        await RestoreStandbyAsync(cancellation);
    }

    /// <summary>Rebuilds a database host that is off as a standby. Does nothing if all are on.</summary>
    internal async Task RestoreStandbyAsync(CancellationToken cancellation)
    {
        if (Hosts.FirstOrDefault(host => host.InitPid is null) is not { } standby)
            return;
        var primaryAddress = PrimaryAddress;
        try
        {
            await standby.BootAsync();
            await RunDatabaseScriptAsync(standby, ["follow", primaryAddress.ToString()], cancellation);

            // Set after the backup, so that the standby accepts commits by itself once it is promoted.
            await QueryAsync("alter system set synchronous_standby_names = '*'", cancellation);
            await QueryAsync("select pg_reload_conf()", cancellation);
            const string SyncStateSql = "select sync_state from pg_stat_replication";
            if (!await Polling.UntilAsync(IsSynchronousAsync, s_timeout, cancellation))
                throw new ClusterException($"{standby.Name} did not become a synchronous standby");

            async Task<bool> IsSynchronousAsync() => await QueryAsync(SyncStateSql, cancellation) == "sync";
        }
        catch
        {
            // A host that is on must be a working primary or standby.
            await standby.PowerOffAsync();
            throw;
        }
    }

    /// <summary>Restarts the primary with a fast shutdown.</summary>
    internal Task RestartAsync() => RunDatabaseScriptAsync(Primary, ["restart", "fast"], CancellationToken.None);

    /// <summary>Ends the primary's processes without a checkpoint, and starts it with crash recovery.</summary>
    internal Task CrashAsync() => RunDatabaseScriptAsync(Primary, ["restart", "immediate"], CancellationToken.None);

    internal Task StopPrimaryAsync() => RunDatabaseScriptAsync(Primary, ["stop"], CancellationToken.None);

    internal Task StartPrimaryAsync() => RunDatabaseScriptAsync(Primary, ["start"], CancellationToken.None);

    /// <summary>Cuts the primary's power, and promotes the standby at once.</summary>
    internal async Task FailOverAsync()
    {
        var standby = Hosts.First(IsStandby);
        await Primary.PowerOffAsync();
        await RunDatabaseScriptAsync(standby, ["promote"], CancellationToken.None);
    }

    /// <summary>Ends all of a node's connections, which releases their locks.</summary>
    internal Task TerminateBackendsAsync(LabHost node, CancellationToken cancellation) =>
        QueryAsync(
            $"select pg_terminate_backend(pid) from pg_stat_activity where client_addr = '{LabPlan.GetAddress(node.Name)}'",
            cancellation
        );

    /// <summary>Makes pg_hba.conf reject exactly these nodes. Their open connections stay.</summary>
    /// <param name="onlyHost">The database host that rejects them; null for all.</param>
    internal async Task SetRejectedAsync(IReadOnlyList<LabHost> nodes, LabHost? onlyHost = null)
    {
        foreach (var host in onlyHost is null ? Hosts : [onlyHost])
        {
            var path = $"{GetDataDirectory(host)}/pg_hba.conf";
            var otherRules = (await File.ReadAllLinesAsync(path)).Where(line =>
                !line.EndsWith(RejectionMark, StringComparison.Ordinal)
            );
            var rejections = nodes.Select(node => $"host all all {LabPlan.GetAddress(node.Name)}/32 {RejectionMark}");
            await File.WriteAllLinesAsync(path, rejections.Concat(otherRules));
            await RunDatabaseScriptAsync(host, ["reload"], CancellationToken.None);
        }
    }

    internal int CountLogLines() =>
        Hosts.Select(host => $"{lab.HostDirectory(host.Name)}/postgres.log").Sum(path => File.ReadLines(path).Count());

    private string GetDataDirectory(LabHost host) => $"{lab.HostDirectory(host.Name)}/data";

    private bool IsStandby(LabHost host) => File.Exists($"{GetDataDirectory(host)}/standby.signal");

    private Task<string> RunDatabaseScriptAsync(LabHost host, string[] action, CancellationToken cancellation)
    {
        var account = UnixAccount.ForDatabase() ?? throw new ClusterException("the lab requires root");
        string[] command =
        [
            "bash",
            $"{lab.ScriptsDirectory}/database.sh",
            lab.HostDirectory(host.Name),
            PostgresPrograms.FindDirectory(),
            account.Uid.ToString(CultureInfo.InvariantCulture),
            account.Gid.ToString(CultureInfo.InvariantCulture),
            .. action,
        ];
        return RunAsync(host, command, cancellation);
    }

    /// <summary>Connects from the primary's own host, because this machine has no route into the lab.</summary>
    private Task<string> QueryAsync(string sql, CancellationToken cancellation, string database = "postgres")
    {
        var port = LabPlan.DatabasePort.ToString(CultureInfo.InvariantCulture);
        string[] command =
        [
            .. SelfCommand.Arguments,
            "lab",
            "sql",
            LabPlan.Superuser,
            database,
            "127.0.0.1",
            port,
            sql,
        ];
        return RunAsync(Primary, command, cancellation);
    }

    private async Task<string> RunAsync(LabHost host, string[] command, CancellationToken cancellation)
    {
        var result = await host.RunAsync(command, s_timeout, cancellation);
        return result.Ok
            ? result.Output.Trim()
            : throw new ClusterException(
                $"the database on {host.Name} failed: {result.ErrorMessage}{lab.ReadLogTails(host.Name)}"
            );
    }
}
