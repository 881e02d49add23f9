namespace Dcp.Net.Tls;

/// <summary>A TLS connection, or the reason why there is none.</summary>
/// <param name="Error">One sentence for the log.</param>
public readonly record struct TlsResult(TlsConnection? Connection, TlsFailure Failure, string? Error)
{
    /// <summary>The alert with which the other end has aborted the handshake; null if there is none.</summary>
    public byte? ReceivedAlert { get; internal init; }

    internal static TlsResult Failed(TlsFailure failure, string error) => new(null, failure, error);
}
