using System.Diagnostics;
using System.Text.Json;
using Dcp.Cluster;
using Dcp.Cluster.Processes;

namespace Dcp.Lab.Drill;

/// <summary>Controls the drill's clients, which run as one process in the client host.</summary>
internal sealed class ProbeController : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly LineRpcClient _rpc;

    private ProbeController(Process process)
    {
        _process = process;
        _rpc = new(process.StandardInput, process.StandardOutput, s_timeout, TimeProvider.System, greetingLines: 1);
    }

    /// <exception cref="ClusterException">The probe does not start.</exception>
    internal static async Task<ProbeController> StartAsync(LabHosts hosts, int port = LabPlan.PoolerPort)
    {
        var command = hosts.Client.WrapCommand([
            .. SelfCommand.Arguments,
            "lab",
            "probe",
            $"{port}",
            $"{hosts.Database.PrimaryAddress}",
            "--name",
            hosts.Lab.Name,
        ]);
        ProcessStartInfo info = new(command[0], command.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };

        // Mark the process, so that 'down' terminates it too.
        info.Environment[LabDirectory.MarkerVariable] = hosts.Lab.Name;
        ProbeController controller = new(Process.Start(info)!);
        try
        {
            await controller.GetReportAsync();
            return controller;
        }
        catch
        {
            await controller.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a new measurement.</summary>
    /// <param name="connectTimeout">The timeout for a client's connection attempt.</param>
    /// <param name="transactionTimeout">The timeout for a transaction.</param>
    internal Task<ProbeReport> BeginMeasurementAsync(TimeSpan connectTimeout, TimeSpan transactionTimeout) =>
        RequestAsync($"begin {connectTimeout.TotalMilliseconds:0} {transactionTimeout.TotalMilliseconds:0}");

    internal Task<ProbeReport> GetReportAsync() => RequestAsync("report");

    /// <summary>Returns a report that includes the number of lost rows.</summary>
    internal Task<ProbeReport> GetFinalReportAsync(LabDatabase database) =>
        RequestAsync($"count {database.PrimaryAddress}");

    /// <summary>Takes all free connections of the database, until <see cref="ReleaseDatabaseAsync"/>.</summary>
    internal Task FillDatabaseAsync(LabDatabase database) => RequestAsync($"fill {database.PrimaryAddress}");

    internal Task ReleaseDatabaseAsync() => RequestAsync("release");

    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync(CancellationToken.None).WaitAsync(s_timeout);
        }
        catch (TimeoutException)
        {
            _process.Kill();
        }

        _process.Dispose();
    }

    private async Task<ProbeReport> RequestAsync(string request) =>
        JsonSerializer.Deserialize(await _rpc.RequestAsync(request), ProbeReportJson.Default.ProbeReport)!;
}
