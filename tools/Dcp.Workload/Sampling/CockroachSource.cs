namespace Dcp.Workload.Sampling;

/// <summary>
/// Scrapes <c>/_status/vars</c>, which needs no login, on the CockroachDB nodes that the user named. Tested only
/// against a mock.
/// </summary>
internal sealed class CockroachSource : ISampleSource
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly TimeProvider _time;
    private readonly Uri[] _metricUris;
    private readonly string _version;
    private readonly CockroachMetrics _metrics;

    /// <param name="nodeUris">The nodes' HTTP addresses (port 8080 by default).</param>
    /// <param name="version">The server's version string; some metrics have different units in different
    /// versions.</param>
    public CockroachSource(IReadOnlyList<Uri> nodeUris, string version, TimeProvider time)
    {
        SocketsHttpHandler handler = new();
#pragma warning disable CA5359 // The cluster has its own CA, and a container reaches it by another name. No secret is sent.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _time = time;
        _metricUris = [.. nodeUris.Select(node => new Uri(node, "/_status/vars"))];
        _version = version;
        _metrics = new CockroachMetrics(
            time,
            nodeUris.Count,
            nodeUris.All(node => node.IsLoopback) ? 1 : nodeUris.Count
        );
    }

    public async Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(ResponseTimeout, _time);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var texts = await Task.WhenAll(_metricUris.Select(uri => _http.GetStringAsync(uri, linkedSource.Token)));
        _metrics.Translate(PrometheusText.Parse(string.Join('\n', texts)), _version, metrics);
    }

    public string DescribeError(Exception exception) =>
        $"The database's charts are incomplete, because {string.Join(", ", _metricUris.AsEnumerable())} could not be read: "
        + $"{(exception is OperationCanceledException ? "no response" : exception.GetBaseException().Message.TrimEnd('.'))}. "
        + "They need the nodes' HTTP port.";

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }
}
