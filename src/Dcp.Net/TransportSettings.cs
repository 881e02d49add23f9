namespace Dcp.Net;

/// <summary>The settings for a new transport.</summary>
public sealed record TransportSettings
{
    public TransportKind Kind { get; init; } = TransportKind.Auto;

    /// <summary>The number of event loops with one thread each; 0 for one per processor.</summary>
    public int ReactorCount { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Receives the transport's few log lines. Any thread.</summary>
    public Action<string>? Log { get; init; }
}
