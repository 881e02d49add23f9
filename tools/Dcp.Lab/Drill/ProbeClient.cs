using System.Diagnostics;
using System.Text.Json;
using Dcp.Cluster;
using Dcp.Cluster.Processes;

namespace Dcp.Lab.Drill;

/// <summary>Controls the drill's clients, which run as one process in the client host.</summary>
internal sealed class ProbeClient : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly LineRpcClient _rpc;

    private ProbeClient(Process process)
    {
        _process = process;
        _rpc = new(process.StandardInput, process.StandardOutput, s_timeout, TimeProvider.System, greetingLines: 1);
    }

    /// <exception cref="ClusterException">The probe does not start.</exception>
    internal static async Task<ProbeClient> StartAsync(LabHosts hosts, int port = LabPlan.PoolerPort)
    {
        var command = hosts.Client.WrapCommand([
            .. SelfCommand.Arguments,
            "lab",
            "probe",
            $"{port}",
            $"{hosts.Database.PrimaryAddress}",
        ]);
        ProcessStartInfo info = new(command[0], command.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };

        // Mark the process, so that 'down' terminates it too.
        info.Environment[LabDirectory.MarkerVariable] = hosts.Lab.Name;
        ProbeClient client = new(Process.Start(info)!);
        try
        {
            await client.ReportAsync();
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a new measurement.</summary>
    /// <param name="connectTimeout">The timeout for a client's connection attempt.</param>
    /// <param name="transactionTimeout">The timeout for a transaction.</param>
    internal Task<ProbeReport> BeginAsync(TimeSpan connectTimeout, TimeSpan transactionTimeout) =>
        RequestAsync($"begin {connectTimeout.TotalMilliseconds:0} {transactionTimeout.TotalMilliseconds:0}");

    internal Task<ProbeReport> ReportAsync() => RequestAsync("report");

    /// <summary>Returns a report that includes the number of lost rows.</summary>
    internal Task<ProbeReport> ReportLostRowsAsync(LabDatabase database) =>
        RequestAsync($"count {database.PrimaryAddress}");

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
