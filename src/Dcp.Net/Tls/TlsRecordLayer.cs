namespace Dcp.Net.Tls;

/// <summary>
/// Encrypts and decrypts the records of a connection after its handshake. Nothing waits or is stored between two calls.
/// On the connection's reactor.
/// </summary>
internal abstract class TlsRecordLayer : IDisposable
{
    /// <summary>The error, for the log.</summary>
    internal string? Problem { get; private protected set; }

    /// <summary>The alert with which the other end has aborted the connection; null if there is none.</summary>
    internal byte? ReceivedAlert { get; private protected set; }

    /// <summary>Exports the complete state for another process; null if that is not possible now.</summary>
    /// <param name="input">The received bytes that were not decrypted yet.</param>
    internal virtual TlsState? ExportState(ReadOnlySpan<byte> input) => null;

    /// <summary><see cref="ExportState"/> has a result.</summary>
    internal virtual bool CanExportState => false;

    /// <summary>Decrypts one whole record.</summary>
    /// <param name="target">At least as large as the record.</param>
    /// <param name="output">The connection to the other end, for replies that TLS itself requires.</param>
    /// <param name="count">The number of data bytes in <paramref name="target"/>.</param>
    internal abstract RecordContent Decrypt(
        ReadOnlySpan<byte> record,
        Span<byte> target,
        Connection output,
        out int count
    );

    /// <summary>Tells the other end that it has sent an invalid record.</summary>
    internal abstract void Reject(ReadOnlySpan<byte> input, Connection output);

    /// <summary>Encrypts data into a connection's output. False if the connection is broken.</summary>
    internal abstract bool Encrypt(ReadOnlySpan<byte> bytes, Connection output);

    /// <summary>Reports the end of the data (close_notify).</summary>
    internal abstract void SendCloseNotify(Connection output);

    public abstract void Dispose();
}
