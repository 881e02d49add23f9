namespace Dcp.Server.Config;

/// <summary>
/// The <c>[metrics]</c> section: the receivers that dcp sends metrics and traces to. Programs that fetch metrics use
/// <c>[web]</c>.
/// </summary>
public sealed record MetricsConfig
{
    public Position At { get; init; }

    /// <summary>A receiver of OTLP over HTTP, with the path; null to send nothing.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>A receiver of traces, in the same form; null to send none.</summary>
    public Uri? TracesEndpoint { get; init; }

    /// <summary>
    /// The share of statements that are sent although no application records their trace, from 0 to 1.
    /// </summary>
    public double TraceSampleRate { get; init; }

    public TimeSpan OtlpInterval { get; init; } = TimeSpan.FromSeconds(60);

    public TimeSpan OtlpTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Headers for each request. They are secret.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>
    /// Additional descriptions of this process for the receiver: OpenTelemetry's resource attributes.
    /// </summary>
    public IReadOnlyList<KeyValuePair<string, string>> Attributes { get; init; } = [];

    public bool Equals(MetricsConfig? other) =>
        other is not null
        && other.OtlpEndpoint == OtlpEndpoint
        && other.TracesEndpoint == TracesEndpoint
        && other.TraceSampleRate.Equals(TraceSampleRate)
        && other.OtlpInterval == OtlpInterval
        && other.OtlpTimeout == OtlpTimeout
        && other.Headers.SequenceEqual(Headers)
        && other.Attributes.SequenceEqual(Attributes);

    public override int GetHashCode() => HashCode.Combine(OtlpEndpoint, TracesEndpoint, OtlpInterval);
}
