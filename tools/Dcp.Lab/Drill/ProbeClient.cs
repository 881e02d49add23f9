using System.Diagnostics;
using System.Text.Json;
using Dcp.Cluster;
using Dcp.Cluster.Tools;

namespace Dcp.Lab.Drill;

/// <summary>Controls the drill's clients, which run as one process in the client host.</summary>
internal sealed class ProbeClient : IAsyncDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly LineDialogue _dialogue;

    private ProbeClient(Process process)
    {
        _process = process;
        _dialogue = new(process.StandardInput, process.StandardOutput, s_limit, TimeProvider.System, greetings: 1);
    }

    /// <exception cref="ClusterException">The probe does not start.</exception>
    internal static async Task<ProbeClient> StartAsync(LabHosts hosts)
    {
        var command = hosts.Client.Inside([.. OwnCommand.Words, "lab", "probe"]);
        ProcessStartInfo info = new(command[0], command.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };

        // Mark the process, so that 'down' terminates it too.
        info.Environment[LabDirectory.Marker] = hosts.Lab.Name;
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
    /// <param name="connect">The timeout for a client's connection attempt.</param>
    /// <param name="transaction">The timeout for a transaction.</param>
    internal Task<ProbeReport> BeginAsync(TimeSpan connect, TimeSpan transaction) =>
        AskAsync($"begin {connect.TotalMilliseconds:0} {transaction.TotalMilliseconds:0}");

    internal Task<ProbeReport> ReportAsync() => AskAsync("report");

    /// <summary>Returns a report that includes the number of lost rows.</summary>
    internal Task<ProbeReport> CountAsync() => AskAsync("count");

    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync(CancellationToken.None).WaitAsync(s_limit);
        }
        catch (TimeoutException)
        {
            _process.Kill();
        }

        _process.Dispose();
    }

    private async Task<ProbeReport> AskAsync(string request) =>
        JsonSerializer.Deserialize(await _dialogue.AskAsync(request), ProbeReportJson.Default.ProbeReport)!;
}
