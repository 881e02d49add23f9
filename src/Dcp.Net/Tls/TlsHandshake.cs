using System.Buffers;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Dcp.Net.Tls;

/// <summary>
/// A handshake over a connection. Bytes are transferred on the reactor. The steps in between compute signatures and
/// verify chains, so they run on the thread pool (<see cref="Reactor.OffloadAsync{T}"/>). Records are passed one at a
/// time, so that the handshake does not receive any of the data after it.
/// </summary>
internal sealed class TlsHandshake
{
    /// <summary>SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE.</summary>
    private const int NoCertificateReason = 199;

    /// <summary>
    /// In TLS 1.3, a record with fewer bytes contains neither a certificate nor a signature. Handling it takes less
    /// time than a change of threads.
    /// </summary>
    private const int MaxInlineRecordSize = 80;

    private readonly Connection _inner;
    private readonly Signal _activitySignal;
    private readonly SslEngine _engine;
    private readonly byte[]? _channelBinding;
    private readonly ArrayBufferWriter<byte> _output = new();
    private bool _timedOut;
    private bool _isNotTls;

    /// <param name="channelBinding">The binding of dcp's own certificate, for the accepting side.</param>
    internal TlsHandshake(Connection inner, SslEngine engine, byte[]? channelBinding)
    {
        _inner = inner;
        _engine = engine;
        _channelBinding = channelBinding;
        _activitySignal = new Signal(inner.Reactor);
        inner.Owner = _activitySignal;
    }

    internal async Task<TlsResult> RunAsync(TimeSpan timeout)
    {
        var timer = timeout > TimeSpan.Zero ? _inner.Reactor.Schedule(timeout, OnTimeout) : null;
        var result = await HandshakeAsync();
        timer?.Cancel();
        if (result.Connection is not null)
            return result;
        _engine.Dispose();
        _inner.Close();
        return result;
    }

    private void OnTimeout()
    {
        _timedOut = true;
        _activitySignal.Set();
    }

    private async Task<TlsResult> HandshakeAsync()
    {
        byte[]? record = [];
        if (_engine.IsServer && (record = await ReadRecordAsync(isFirst: true)) is null)
            return NoRecordFailure();
        while (true)
        {
            _output.ResetWrittenCount();
            var isComplete =
                record.Length is > 0 and <= MaxInlineRecordSize && _engine.Protocol == SslProtocols.Tls13
                    ? _engine.Handshake(record, _output)
                    : await _inner.Reactor.OffloadAsync(() => _engine.Handshake(record, _output));
            _inner.Write(_output.WrittenSpan);
            _inner.Flush();
            if (isComplete is null)
                return DescribeFailure();
            if (isComplete.Value)
                break;
            if ((record = await ReadRecordAsync(isFirst: false)) is null)
                return NoRecordFailure();
        }

        TlsConnection connection = new(_inner, _engine, _output.WrittenSpan, _channelBinding);
        connection.EnsureReceiving();
        return new TlsResult(connection, TlsFailure.None, null);
    }

    /// <summary>Receives one record. Null if there is none.</summary>
    private async Task<byte[]?> ReadRecordAsync(bool isFirst)
    {
        while (true)
        {
            var length = TlsRecord.GetLength(_inner.Input);
            _isNotTls = length < 0 || (isFirst && !TlsRecord.IsHandshakeStart(_inner.Input));
            if (_isNotTls || (length == 0 && (_timedOut || !_inner.IsAlive)))
                return null;
            if (length > 0)
            {
                var record = _inner.Input[..length].ToArray();
                _inner.Consume(length);
                return record;
            }

            await _activitySignal.WaitAsync();
        }
    }

    /// <summary>The reason why no record has arrived.</summary>
    private TlsResult NoRecordFailure()
    {
        if (_timedOut)
            return TlsResult.Failed(TlsFailure.Timeout, "the TLS handshake timed out");
        if (_inner.Error != SocketError.Success)
            return TlsResult.Failed(
                TlsFailure.Closed,
                $"the connection was lost during the TLS handshake: {_inner.Error}"
            );
        return _isNotTls
            ? TlsResult.Failed(TlsFailure.NotTls, "the peer is not using TLS")
            : TlsResult.Failed(TlsFailure.Closed, "the connection was closed during the TLS handshake");
    }

    private TlsResult DescribeFailure()
    {
        if (_engine.VerifyResult is { Failure: not TlsFailure.None, Message: { } text } verifyResult)
            return TlsResult.Failed(verifyResult.Failure, text);
        var problem = _engine.Problem!;
        if (_engine.Error is { SslReason: NoCertificateReason })
            return TlsResult.Failed(TlsFailure.Certificate, "no certificate was presented");
        if (_engine.Error?.Alert is { } alert)
            return TlsResult.Failed(TlsFailure.Alert, problem) with { ReceivedAlert = alert };
        return TlsResult.Failed(TlsFailure.Protocol, problem);
    }
}
