using System.Net.Security;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Database;

/// <summary>
/// Waits until a new cluster has replicated its ranges to all nodes, so that each reports the same number of replicas
/// (the <c>replicas</c> metric of <c>_status/vars</c>, updated every ten seconds). Until then, replication uses CPU
/// time and would slow down the first measurements.
/// </summary>
internal static class CockroachReplicas
{
    private const string ReplicasMetric = "replicas";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Gives up after two minutes, or immediately if the nodes do not report the metric.</summary>
    public static async Task WaitAsync(IReadOnlyList<Uri> nodeUris, CancellationToken cancellation)
    {
        // The CA was just generated and is not trusted, but the host names must match.
        using SocketsHttpHandler handler = new();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, errors) =>
            errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateChainErrors;
        using HttpClient http = new(handler) { Timeout = ResponseTimeout };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(WaitTimeout);
        try
        {
            while (true)
            {
                var metricPages = await Task.WhenAll(
                    nodeUris.Select(node => http.GetStringAsync(new Uri(node, "/_status/vars"), timeout.Token))
                );
                if (AreReplicasBalanced(metricPages) != false)
                    return;
                await Task.Delay(PollInterval, timeout.Token);
            }
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The metric is unavailable or the wait timed out. Neither should fail the demo.
        }
    }

    /// <summary>Returns null if a node does not report the metric.</summary>
    internal static bool? AreReplicasBalanced(IReadOnlyList<string> metricPages)
    {
        double?[] counts =
        [
            .. metricPages.Select(page =>
                PrometheusText.Parse(page).Values.TryGetValue(ReplicasMetric, out var count) ? count : (double?)null
            ),
        ];
        return counts.Contains(null) ? null : counts[0] > 0 && counts.All(count => count == counts[0]);
    }
}
