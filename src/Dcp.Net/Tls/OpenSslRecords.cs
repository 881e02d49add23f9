namespace Dcp.Net.Tls;

/// <summary>
/// Records that OpenSSL encrypts: for TLS 1.2 and before, for rare cipher suites, for clients that need small ones, and
/// for all connections if configured (<c>tls_records</c>).
/// </summary>
internal sealed class OpenSslRecords(SslEngine engine) : TlsRecordLayer
{
    internal override RecordContent Decrypt(
        ReadOnlySpan<byte> record,
        Span<byte> target,
        Connection output,
        out int count
    )
    {
        var readResult = engine.Read(record, target, output);
        count = Math.Max(readResult ?? 0, 0);
        Problem ??= engine.Problem;
        ReceivedAlert ??= engine.Error?.Alert;
        return readResult switch
        {
            > 0 => RecordContent.Data,
            0 => RecordContent.Control,
            < 0 => RecordContent.End,
            null => RecordContent.Invalid,
        };
    }

    internal override void Reject(ReadOnlySpan<byte> input, Connection output)
    {
        Span<byte> scratch = stackalloc byte[1];
        _ = engine.Read(input, scratch, output);
    }

    internal override bool Encrypt(ReadOnlySpan<byte> bytes, Connection output)
    {
        if (bytes.IsEmpty || engine.Write(bytes, output))
            return true;
        Problem ??= engine.Problem;
        ReceivedAlert ??= engine.Error?.Alert;
        return false;
    }

    internal override void SendCloseNotify(Connection output) => engine.Shutdown(output);

    public override void Dispose() => engine.Dispose();
}
