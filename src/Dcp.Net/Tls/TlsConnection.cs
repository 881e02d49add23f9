using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Net.Tls;

/// <summary>
/// TLS on top of another connection. After the handshake, everything runs directly on the reactor: a received record is
/// decrypted and delivered at once. A sent block is encrypted into the output of the connection below, and waits while
/// that one is congested.
/// <para>
/// An end without close_notify may be an attack. So it is not <see cref="Connection.InputEnded"/> but an error, as RFC
/// 9846 demands. Earlier data can still be read.
/// </para>
/// </summary>
public sealed class TlsConnection : WrappedConnection
{
    private readonly TlsRecordLayer _records;
    private readonly byte[]? _localChannelBinding;
    private SocketError _failure;
    private bool _isShutDown;

    /// <param name="engine">An engine after its handshake, which belongs to this connection from now on.</param>
    /// <param name="lastHandshakeOutput">The bytes that the last step of the handshake has sent.</param>
    /// <param name="channelBinding">The binding of dcp's own certificate, for the accepting side.</param>
    internal TlsConnection(
        Connection inner,
        SslEngine engine,
        ReadOnlySpan<byte> lastHandshakeOutput,
        byte[]? channelBinding
    )
        : base(inner)
    {
        Protocol = engine.Protocol;
        CipherSuite = engine.CipherSuite;
        ApplicationProtocol = engine.ApplicationProtocol;
        PeerCertificate = engine.PeerCertificate;
        _localChannelBinding = channelBinding;
        _records = CreateRecords(engine, lastHandshakeOutput);
    }

    private TlsConnection(Connection inner, TlsState state)
        : base(inner)
    {
        Protocol = SslProtocols.Tls13;
        CipherSuite = state.Suite;
        _records = Tls13Records.FromState(state);
    }

    /// <summary>The error of the encryption, for the log; null if there is none.</summary>
    public string? Problem { get; private set; }

    /// <summary>The alert with which the other end has aborted the connection; null if there is none.</summary>
    public byte? ReceivedAlert => _records.ReceivedAlert;

    public SslProtocols Protocol { get; }

    public TlsCipherSuite CipherSuite { get; }

    /// <summary>The protocol negotiated with ALPN; empty if there is none.</summary>
    public SslApplicationProtocol ApplicationProtocol { get; }

    /// <summary>The other end's certificate, or null.</summary>
    public X509Certificate2? PeerCertificate { get; }

    /// <summary>
    /// The hash that binds a SCRAM login to this connection (tls-server-end-point, RFC 5929), or null if the server's
    /// certificate does not define one.
    /// </summary>
    public byte[]? ServerEndPointBinding =>
        _localChannelBinding ?? (PeerCertificate is { } certificate ? EndPointBinding.Hash(certificate) : null);

    /// <summary>Only with TLS 1.3, because the state of older versions is within OpenSSL.</summary>
    public override bool SupportsTakeover => _records.CanExportState && Inner.SupportsTakeover;

    /// <summary>
    /// The state that another process needs to continue with the socket. Available after the connection was handed off.
    /// </summary>
    public TlsState? HandoffState { get; private set; }

    private protected override SocketError Failure => _failure != SocketError.Success ? _failure : Inner.Error;

    /// <summary>
    /// Accepts TLS from the other end. Bytes that have already arrived belong to the handshake. Takes ownership of the
    /// connection: it becomes part of the result, or is closed.
    /// </summary>
    /// <param name="timeout">Time limit for the whole handshake; zero for none.</param>
    public static ValueTask<TlsResult> AcceptAsync(Connection inner, TlsServerSettings server, TimeSpan timeout) =>
        new(new TlsHandshake(inner, SslEngine.CreateForServer(server), server.ChannelBinding).RunAsync(timeout));

    /// <summary>Begins TLS with the other end; otherwise like <see cref="AcceptAsync"/>.</summary>
    public static ValueTask<TlsResult> ConnectAsync(Connection inner, TlsTarget target, TimeSpan timeout) =>
        new(new TlsHandshake(inner, SslEngine.CreateForClient(target), channelBinding: null).RunAsync(timeout));

    /// <summary><see cref="Import"/> can be used on this host.</summary>
    public static bool CanImport => OpenSsl.LoadError is null;

    /// <summary>Continues a connection that another process has handed off.</summary>
    /// <param name="inner">The socket, with the input that was not decrypted yet.</param>
    /// <param name="input">The data that was decrypted but not read yet.</param>
    public static TlsConnection Import(Connection inner, TlsState state, ReadOnlySpan<byte> input)
    {
        if (!CanImport)
            throw new NotSupportedException(OpenSsl.LoadError);
        TlsConnection connection = new(inner, state);
        connection.PrependInput(input);
        connection.EnsureReceiving();
        return connection;
    }

    private protected override void DetachDescriptor(Action<int> onDetached) =>
        Inner.HandOff(descriptor =>
        {
            HandoffState = _records.ExportState(Inner.Input);
            _records.Dispose();
            onDetached(descriptor);
        });

    private protected override bool Pull()
    {
        if (_failure != SocketError.Success)
        {
            DeliverFailure(_failure);
            return false;
        }

        var length = TlsRecord.GetLength(Inner.Input);
        if (length > 0)
            return PullRecord(length);
        if (length < 0)
        {
            _records.Reject(Inner.Input, Inner);
            Inner.Flush();
            Fail(SocketError.ConnectionAborted, "received data that is not a TLS record");
        }
        else if (Inner.Error != SocketError.Success)
            DeliverFailure(Inner.Error);
        else if (Inner.InputEnded)
            Fail(SocketError.ConnectionReset, "peer closed the connection without close_notify");
        return _failure != SocketError.Success;
    }

    private protected override int Push(ReadOnlyMemory<byte> bytes)
    {
        if (Failure != SocketError.Success)
            return -1;
        if (Inner.IsCongested)
            return 0;
        if (_isShutDown)
            return bytes.Length;
        if (!_records.Encrypt(bytes.Span, Inner))
        {
            Fail(SocketError.ConnectionAborted, _records.Problem!);
            return -1;
        }

        Inner.Flush();
        return bytes.Length;
    }

    private protected override void ShutdownSend()
    {
        if (_isShutDown || Failure != SocketError.Success)
            return;
        _isShutDown = true;
        _records.SendCloseNotify(Inner);
        Inner.Flush();
    }

    private protected override void ReleaseInner(bool isAborted)
    {
        if (!isAborted)
            ShutdownSend();
        base.ReleaseInner(isAborted);
        _records.Dispose();
    }

    /// <summary>Decrypts one record, and delivers its data. False if no more can arrive.</summary>
    private bool PullRecord(int length)
    {
        var blockPool = Reactor.BlockPool;
        var block = blockPool.Rent(length);
        var content = _records.Decrypt(Inner.Input[..length], block.FreeSpan, Inner, out var count);
        Inner.Consume(length);
        Inner.Flush();
        if (content == RecordContent.Data)
        {
            block.Advance(count);
            Deliver(block.WrittenSpan);
        }

        blockPool.Return(block);
        if (content == RecordContent.End)
            DeliverEnd();
        else if (content == RecordContent.Invalid)
            Fail(SocketError.ConnectionAborted, _records.Problem!);
        return true;
    }

    /// <summary>
    /// Chooses the record layer. With the secrets of TLS 1.3, dcp encrypts them itself, and OpenSSL's state of the
    /// connection is not needed any more. For a client that has asked for small records, OpenSSL does it, because it
    /// knows their size.
    /// </summary>
    private static TlsRecordLayer CreateRecords(SslEngine engine, ReadOnlySpan<byte> lastHandshakeOutput)
    {
        var serverSecret = engine.ServerSecret;
        var clientSecret = engine.ClientSecret;
        if (
            engine.Protocol != SslProtocols.Tls13
            || serverSecret.IsEmpty
            || clientSecret.IsEmpty
            || engine.HasSmallRecords
            || RecordSuite.Find(engine.CipherSuite) is not { } suite
        )
        {
            engine.EraseSecrets();
            return new OpenSslRecords(engine);
        }

        // After its handshake, a server has already sent tickets, encrypted with the same key.
        var isServer = engine.IsServer;
        var sentRecordCount = isServer ? (ulong)TlsRecord.CountComplete(lastHandshakeOutput) : 0;
        Tls13Records records = new(
            isServer,
            new RecordKey(suite, isServer ? clientSecret : serverSecret, encrypts: false, sequence: 0),
            new RecordKey(suite, isServer ? serverSecret : clientSecret, encrypts: true, sentRecordCount)
        );
        engine.Dispose();
        return records;
    }

    private void Fail(SocketError error, string problem)
    {
        if (_failure != SocketError.Success)
            return;
        _failure = error;
        Problem = problem;
    }
}
