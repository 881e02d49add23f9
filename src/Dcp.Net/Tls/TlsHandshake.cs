using System.Buffers;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Dcp.Net.Tls;

/// <summary>
/// A handshake over a connection. Bytes are transferred on the reactor. The steps in between need signatures and
/// chains, and run off it (<see cref="Reactor.OffloadAsync{T}"/>). Records are passed one at a time, so that the
/// handshake does not receive any of the data after it.
/// </summary>
internal sealed class TlsHandshake
{
    private const string NoCertificate = "peer did not return a certificate";

    /// <summary>
    /// In TLS 1.3, a record with fewer bytes contains neither a certificate nor a signature. Handling it takes less
    /// time than a change of threads.
    /// </summary>
    private const int ShortRecord = 80;

    private readonly Connection _inner;
    private readonly Signal _activity;
    private readonly SslEngine _engine;
    private readonly byte[]? _binding;
    private readonly ArrayBufferWriter<byte> _written = new();
    private bool _late;
    private bool _isForeign;

    /// <param name="binding">The binding of dcp's own certificate, for the accepting side.</param>
    internal TlsHandshake(Connection inner, SslEngine engine, byte[]? binding)
    {
        _inner = inner;
        _engine = engine;
        _binding = binding;
        _activity = new Signal(inner.Reactor);
        inner.Owner = _activity;
    }

    internal async Task<TlsResult> RunAsync(TimeSpan timeout)
    {
        var timer = timeout > TimeSpan.Zero ? _inner.Reactor.Schedule(timeout, OnLate) : null;
        var result = await ShakeAsync();
        timer?.Cancel();
        if (result.Connection is not null)
            return result;
        _engine.Dispose();
        _inner.Close();
        return result;
    }

    private void OnLate()
    {
        _late = true;
        _activity.Set();
    }

    private async Task<TlsResult> ShakeAsync()
    {
        byte[]? record = [];
        if (_engine.IsAccepting && (record = await ListenAsync(isFirst: true)) is null)
            return Silence();
        while (true)
        {
            _written.ResetWrittenCount();
            var isOver =
                record.Length is > 0 and <= ShortRecord && _engine.Protocol == SslProtocols.Tls13
                    ? _engine.Shake(record, _written)
                    : await _inner.Reactor.OffloadAsync(() => _engine.Shake(record, _written));
            _inner.Write(_written.WrittenSpan);
            _inner.Flush();
            if (isOver is null)
                return Explain();
            if (isOver.Value)
                break;
            if ((record = await ListenAsync(isFirst: false)) is null)
                return Silence();
        }

        TlsConnection connection = new(_inner, _engine, _written.WrittenSpan, _binding);
        connection.Receive();
        return new TlsResult(connection, TlsFailure.None, null);
    }

    /// <summary>Receives one record. Null if there is none.</summary>
    private async Task<byte[]?> ListenAsync(bool isFirst)
    {
        while (true)
        {
            var length = TlsRecord.Measure(_inner.Input);
            _isForeign = length < 0 || (isFirst && !TlsRecord.CanBegin(_inner.Input));
            if (_isForeign || (length == 0 && (_late || !_inner.IsAlive)))
                return null;
            if (length > 0)
            {
                var record = _inner.Input[..length].ToArray();
                _inner.Consume(length);
                return record;
            }

            await _activity.WaitAsync();
        }
    }

    /// <summary>The reason why no record has arrived.</summary>
    private TlsResult Silence()
    {
        if (_late)
            return TlsResult.Failed(TlsFailure.Timeout, "the TLS handshake timed out");
        if (_inner.Error != SocketError.Success)
            return TlsResult.Failed(
                TlsFailure.Closed,
                $"the connection was lost during the TLS handshake: {_inner.Error}"
            );
        return _isForeign
            ? TlsResult.Failed(TlsFailure.NotTls, "the peer is not using TLS")
            : TlsResult.Failed(TlsFailure.Closed, "the connection was closed during the TLS handshake");
    }

    private TlsResult Explain()
    {
        if (_engine.Verdict is { Failure: not TlsFailure.None, Text: { } text } verdict)
            return TlsResult.Failed(verdict.Failure, text);
        var problem = _engine.Problem!;
        if (problem.Contains(NoCertificate, StringComparison.Ordinal))
            return TlsResult.Failed(TlsFailure.Certificate, "no certificate was presented");
        return TlsResult.Failed(
            problem.Contains("alert", StringComparison.OrdinalIgnoreCase) ? TlsFailure.Alert : TlsFailure.Protocol,
            problem
        );
    }
}
