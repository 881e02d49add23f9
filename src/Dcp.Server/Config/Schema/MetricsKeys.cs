using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.MetricsConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The settings of [metrics], except its headers and attributes.</summary>
internal static class MetricsKeys
{
    internal const string Endpoint = "otlp_endpoint";
    internal const string TracesEndpoint = "otlp_traces_endpoint";

    public static IReadOnlyList<Key<MetricsConfig>> All { get; } =
    [
        Key(
            Endpoint,
            CreateEndpointKind("/v1/metrics"),
            (m, v) => m with { OtlpEndpoint = v },
            "OTLP/HTTP (protobuf) endpoint for metrics: a collector, or Prometheus's `/api/v1/otlp/v1/metrics`. "
                + "Default path: `/v1/metrics`."
        ),
        Key(
            TracesEndpoint,
            CreateEndpointKind("/v1/traces"),
            (m, v) => m with { TracesEndpoint = v },
            "OTLP endpoint for statement spans, which join the application's traces. Default path: `/v1/traces`."
        ),
        Key(
            "otlp_traces_share",
            new FractionKind(),
            (m, v) => m with { TraceSampleRate = v },
            "Sampling rate for statements that no application traces. Default: 0%."
        ),
        Key(
            "otlp_interval",
            ValueKinds.Period,
            (m, v) => m with { OtlpInterval = v },
            "Export interval, at least 100ms. Default: 60s. Spans are exported at least every 5s."
        ),
        Key(
            "otlp_timeout",
            ValueKinds.Period,
            (m, v) => m with { OtlpTimeout = v },
            "Timeout for one export request. Default: 10s."
        ),
    ];

    /// <summary>
    /// Creates the value kind for an OTLP/HTTP URL. A URL without a path gets the specification's default, as in
    /// OTEL_EXPORTER_OTLP_ENDPOINT.
    /// </summary>
    /// <param name="defaultPath">The specification's path for metrics or for traces.</param>
    private static ParsedKind<Uri> CreateEndpointKind(string defaultPath) =>
        new("an http:// or https:// URL without a user name or password", text => !Uri.TryCreate(
                text,
                UriKind.Absolute,
                out var uri
            ) || uri is not { Scheme: "http" or "https", Host.Length: > 0, UserInfo: "", Fragment: "" }
                ? null
            : uri.AbsolutePath == "/" ? new UriBuilder(uri) { Path = defaultPath }.Uri
            : uri);
}
