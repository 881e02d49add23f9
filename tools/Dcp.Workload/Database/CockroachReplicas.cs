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
    private const string Replicas = "replicas";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Gives up after two minutes, or immediately if the nodes do not report the metric.</summary>
    public static async Task WaitAsync(IReadOnlyList<Uri> nodes, CancellationToken cancellation)
    {
        // The CA was just generated and is not trusted, but the host names must match.
        using SocketsHttpHandler handler = new();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, errors) =>
            errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateChainErrors;
        using HttpClient http = new(handler) { Timeout = AnswerLimit };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Limit);
        try
        {
            while (true)
            {
                var pages = await Task.WhenAll(
                    nodes.Select(node => http.GetStringAsync(new Uri(node, "/_status/vars"), limit.Token))
                );
                if (AreSpread(pages) != false)
                    return;
                await Task.Delay(Pause, limit.Token);
            }
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The metric is unavailable or the wait timed out. Neither should fail the demo.
        }
    }

    /// <summary>Returns null if a node does not report the metric.</summary>
    internal static bool? AreSpread(IReadOnlyList<string> pages)
    {
        double?[] counts =
        [
            .. pages.Select(page =>
                PrometheusText.Parse(page).Values.TryGetValue(Replicas, out var count) ? count : (double?)null
            ),
        ];
        return counts.Contains(null) ? null : counts[0] > 0 && counts.All(count => count == counts[0]);
    }
}
