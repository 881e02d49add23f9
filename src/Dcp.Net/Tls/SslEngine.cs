using System.Buffers;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Dcp.Net.Tls;

/// <summary>
/// OpenSSL's state for one connection. It has no buffers of its own: each call passes the bytes to read, and the buffer
/// for those to write. One call at a time, on any thread.
/// </summary>
internal sealed unsafe class SslEngine : IDisposable
{
    private const int BioRetryReadFlags = 0x1 | 0x8;
    private const int BioAllRetryFlags = 0xF;
    private const int BioFlushCommand = 11;
    private const int BioSourceSinkType = 0x400;
    private const int AlpnAccepted = 0;
    private const int AlpnRejected = 2;
    private const int AlpnIgnored = 3;
    private const int Tls13 = 0x304;

    /// <summary>The engine whose call is running, for OpenSSL's callbacks.</summary>
    [ThreadStatic]
    private static SslEngine? t_current;

    private static readonly Lazy<nint> s_bioMethod = new(NewBioMethod);

    private readonly CertificateVerifier? _verifier;
    private readonly SslApplicationProtocol? _configuredAlpn;
    private readonly string? _host;
    private nint _ssl;
    private byte* _input;
    private int _inputLength;
    private IBufferWriter<byte>? _output;
    private KeyBytes? _serverSecret;
    private KeyBytes? _clientSecret;

    private SslEngine(SslContext context, CertificateVerifier? verifier, SslApplicationProtocol? protocol, string? host)
    {
        _verifier = verifier;
        _configuredAlpn = protocol;
        _host = host;
        _ssl = OpenSsl.NewSsl(context.DangerousGetHandle());
        GC.KeepAlive(context);
        if (_ssl == 0)
            throw new InvalidOperationException("OpenSSL could not allocate a connection");
        TlsMemory.AddEngines(1);
        var bio = OpenSsl.NewBio(s_bioMethod.Value);
        OpenSsl.SetBioInitialized(bio, 1);
        OpenSsl.SetBio(_ssl, bio, bio);
    }

    /// <summary>Cleans up after a handshake that never continues, because its connection was closed.</summary>
    ~SslEngine()
    {
        Free();
        EraseSecrets();
    }

    /// <summary>The error, in OpenSSL's words or those of the certificate's check.</summary>
    internal string? Problem { get; private set; }

    /// <summary>The cause of <see cref="Problem"/>, if OpenSSL has reported it.</summary>
    internal OpenSslError? Error { get; private set; }

    internal VerifyResult VerifyResult { get; private set; } = VerifyResult.Valid;

    /// <summary>The other end's certificate; null if there is none.</summary>
    internal X509Certificate2? PeerCertificate { get; private set; }

    internal bool IsServer => _host is null;

    /// <summary>
    /// The secrets of TLS 1.3 for the server's and the client's data; empty if only OpenSSL has them.
    /// </summary>
    internal ReadOnlySpan<byte> ServerSecret => _serverSecret is { } secret ? secret.Bytes : default;

    internal ReadOnlySpan<byte> ClientSecret => _clientSecret is { } secret ? secret.Bytes : default;

    /// <summary>The two ends have agreed on smaller records than usual (max_fragment_length, RFC 6066).</summary>
    internal bool HasSmallRecords => OpenSsl.GetMaxFragmentLength(OpenSsl.GetSession(_ssl)) != 0;

    internal SslProtocols Protocol =>
        OpenSsl.GetVersion(_ssl) switch
        {
            Tls13 => SslProtocols.Tls13,
            0x303 => SslProtocols.Tls12,
#pragma warning disable CS0618, SYSLIB0039, CA5397 // Only negotiated if the settings allow it.
            0x302 => SslProtocols.Tls11,
            _ => SslProtocols.Tls,
#pragma warning restore CS0618, SYSLIB0039, CA5397
        };

    internal TlsCipherSuite CipherSuite => (TlsCipherSuite)OpenSsl.GetSuiteId(OpenSsl.GetCurrentCipher(_ssl));

    internal SslApplicationProtocol ApplicationProtocol
    {
        get
        {
            byte* name;
            uint length;
            OpenSsl.GetSelectedAlpn(_ssl, &name, &length);
            ReadOnlySpan<byte> selected = new(name, (int)length);
            return selected.IsEmpty ? default
                : _configuredAlpn is { } configured && selected.SequenceEqual(configured.Protocol.Span) ? configured
                : new SslApplicationProtocol(selected.ToArray());
        }
    }

    internal static SslEngine CreateForServer(TlsServerSettings server)
    {
        SslEngine engine = new(server.Context, server.Verifier, server.AlpnProtocol, host: null);
        OpenSsl.SetAccepting(engine._ssl);
        _ = OpenSsl.Control(engine._ssl, OpenSsl.SetMaxSendFragmentCommand, TlsRecord.MaxPlaintextSizeToClient, null);
        return engine;
    }

    internal static SslEngine CreateForClient(TlsTarget target)
    {
        SslEngine engine = new(target.Client.Context, target.Client.Verifier, target.AlpnProtocol, target.Host);
        OpenSsl.SetConnecting(engine._ssl);
        if (!System.Net.IPAddress.TryParse(target.Host, out _))
        {
            fixed (byte* name = Encoding.UTF8.GetBytes(target.Host + '\0'))
                _ = OpenSsl.Control(engine._ssl, OpenSsl.SetServerNameCommand, 0, name);
        }

        if (target.AlpnProtocol is not { } protocol)
            return engine;
        byte[] alpnList = [(byte)protocol.Protocol.Length, .. protocol.Protocol.Span];
        fixed (byte* start = alpnList)
            _ = OpenSsl.SetAlpnProtocols(engine._ssl, start, (uint)alpnList.Length);
        return engine;
    }

    /// <summary>Registers the callbacks for all connections of a context.</summary>
    /// <param name="exportsSecrets">OpenSSL reports the secrets of TLS 1.3, for records that dcp encrypts
    /// itself.</param>
    internal static void RegisterCallbacks(nint context, bool exportsSecrets)
    {
        OpenSsl.SetVerifyCallback(context, &OnVerifyCertificate, 0);
        OpenSsl.SetCertificateCallback(context, &OnClientHello, 0);
        if (exportsSecrets)
            OpenSsl.SetKeyLogCallback(context, &OnKeyLogLine);
        OpenSsl.SetAlpnCallback(context, &OnAlpnSelect, 0);
    }

    public void Dispose()
    {
        Free();
        EraseSecrets();
        GC.SuppressFinalize(this);
    }

    private void Free()
    {
        if (_ssl == 0)
            return;
        OpenSsl.FreeSsl(_ssl);
        TlsMemory.AddEngines(-1);
        _ssl = 0;
    }

    /// <summary>Erases the secrets, because they are not needed here any more.</summary>
    internal void EraseSecrets()
    {
        _serverSecret?.Dispose();
        _clientSecret?.Dispose();
        _serverSecret = _clientSecret = null;
    }

    /// <summary>
    /// Continues the handshake. True if it is complete, false if it needs more data, and null if it has failed.
    /// </summary>
    internal bool? Handshake(ReadOnlySpan<byte> input, IBufferWriter<byte> output)
    {
        fixed (byte* bytes = input)
        {
            BeginCall(bytes, input.Length, output);
            var result = OpenSsl.DoHandshake(_ssl);
            EndCall();
            return result == 1 ? true
                : OpenSsl.GetError(_ssl, result) == OpenSsl.ErrorWantRead ? false
                : RecordFailure();
        }
    }

    /// <summary>Decrypts one record. 0 if it contains no data, -1 at the end, and null if it is invalid.</summary>
    internal int? Read(ReadOnlySpan<byte> record, Span<byte> target, IBufferWriter<byte> output)
    {
        fixed (byte* bytes = record)
        fixed (byte* destination = target)
        {
            BeginCall(bytes, record.Length, output);
            var count = OpenSsl.Read(_ssl, destination, target.Length);
            EndCall();
            if (count > 0)
                return count;
            switch (OpenSsl.GetError(_ssl, count))
            {
                case OpenSsl.ErrorWantRead:
                    return 0;
                case OpenSsl.ErrorZeroReturn:
                    return -1;
                default:
                    _ = RecordFailure();
                    return null;
            }
        }
    }

    /// <summary>Encrypts data. False if the connection is broken.</summary>
    internal bool Write(ReadOnlySpan<byte> plaintext, IBufferWriter<byte> output)
    {
        fixed (byte* bytes = plaintext)
        {
            BeginCall(null, 0, output);
            var count = OpenSsl.Write(_ssl, bytes, plaintext.Length);
            EndCall();
            return count == plaintext.Length || RecordFailure() is not null;
        }
    }

    /// <summary>Sends close_notify.</summary>
    internal void Shutdown(IBufferWriter<byte> output)
    {
        BeginCall(null, 0, output);
        _ = OpenSsl.Shutdown(_ssl);
        EndCall();
    }

    private void BeginCall(byte* input, int length, IBufferWriter<byte> output)
    {
        _input = input;
        _inputLength = length;
        _output = output;
        t_current = this;
        OpenSsl.ClearErrors();
    }

    /// <summary>Clears the thread's reference to this connection.</summary>
    private void EndCall()
    {
        t_current = null;
        _input = null;
        _inputLength = 0;
        _output = null;
    }

    private bool? RecordFailure()
    {
        Error = VerifyResult.Message is null ? OpenSsl.GetFirstError() : null;
        Problem = VerifyResult.Message ?? Error?.Message ?? "unknown TLS error";
        return null;
    }

    private static nint NewBioMethod()
    {
        fixed (byte* name = "dcp\0"u8)
        {
            // OpenSSL keeps the address of the name, and a literal does not move.
            var method = OpenSsl.NewBioMethod(OpenSsl.NewBioType() | BioSourceSinkType, name);
            _ = OpenSsl.SetBioRead(method, &OnBioRead);
            _ = OpenSsl.SetBioWrite(method, &OnBioWrite);
            _ = OpenSsl.SetBioControl(method, &OnBioControl);
            return method;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnBioRead(nint bio, byte* target, int size)
    {
        var engine = t_current!;
        OpenSsl.ClearBioFlags(bio, BioAllRetryFlags);
        if (engine._inputLength == 0)
        {
            OpenSsl.SetBioFlags(bio, BioRetryReadFlags);
            return -1;
        }

        var count = Math.Min(size, engine._inputLength);
        new ReadOnlySpan<byte>(engine._input, count).CopyTo(new Span<byte>(target, count));
        engine._input += count;
        engine._inputLength -= count;
        return count;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnBioWrite(nint bio, byte* bytes, int count)
    {
        ReadOnlySpan<byte> written = new(bytes, count);
        if (t_current!._output is Connection connection)
            connection.Write(written); // In large blocks.
        else
            t_current._output!.Write(written);
        return count;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static nint OnBioControl(nint bio, int command, nint number, nint pointer) =>
        command == BioFlushCommand ? 1 : 0;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnKeyLogLine(nint ssl, byte* line)
    {
        var text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(line);
        if (text.StartsWith("SERVER_TRAFFIC_SECRET_0 "u8))
            t_current!._serverSecret = ParseSecret(text);
        else if (text.StartsWith("CLIENT_TRAFFIC_SECRET_0 "u8))
            t_current!._clientSecret = ParseSecret(text);
    }

    /// <summary>Reads the last word of the line, which has hexadecimal digits.</summary>
    private static KeyBytes ParseSecret(ReadOnlySpan<byte> line)
    {
        var digits = line[(line.LastIndexOf((byte)' ') + 1)..];
        KeyBytes secret = new(digits.Length / 2);
        _ = Convert.FromHexString(digits, secret.Bytes, out _, out _);
        return secret;
    }

    /// <summary>
    /// Disables tickets for versions before TLS 1.3. There, the key of the tickets can decrypt every session that began
    /// or continued with one. TLS 1.3 agrees on a new key each time.
    /// </summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnClientHello(nint ssl, nint argument)
    {
        if (OpenSsl.GetVersion(ssl) < Tls13)
            _ = OpenSsl.SetSslOptions(ssl, OpenSsl.NoTicket);
        return 1;
    }

    /// <summary>Chooses dcp's protocol if the client offers it. The result points to the client's own list.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnAlpnSelect(
        nint ssl,
        byte** chosen,
        byte* chosenLength,
        byte* offered,
        uint offeredLength,
        nint argument
    )
    {
        if (t_current!._configuredAlpn is not { } configured)
            return AlpnIgnored;
        var offset = FindProtocol(new ReadOnlySpan<byte>(offered, (int)offeredLength), configured.Protocol.Span);
        if (offset < 0)
            return AlpnRejected;
        *chosen = offered + offset;
        *chosenLength = (byte)configured.Protocol.Length;
        return AlpnAccepted;
    }

    /// <summary>
    /// Finds a protocol in an ALPN list, in which a length byte precedes each name. Returns the name's offset, or -1.
    /// </summary>
    internal static int FindProtocol(ReadOnlySpan<byte> list, ReadOnlySpan<byte> protocol)
    {
        for (var offset = 0; offset < list.Length; offset += 1 + list[offset])
        {
            if (list[offset] == protocol.Length && list[(offset + 1)..].StartsWith(protocol))
                return offset + 1;
        }

        return -1;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnVerifyCertificate(nint store, nint argument)
    {
        try
        {
            return t_current!.VerifyPeer(store) ? 1 : 0;
        }
#pragma warning disable CA1031 // No exception may pass through OpenSSL: the certificate is then not trusted.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            t_current!.VerifyResult = new VerifyResult(
                TlsFailure.Certificate,
                $"could not verify the certificate: {exception.Message}",
                VerifyResult.UnknownIssuerCode
            );
            return 0;
        }
    }

    private bool VerifyPeer(nint store)
    {
        PeerCertificate = Read(OpenSsl.GetPeerCertificate(store));
        if (_verifier is null)
            return true;
        X509Certificate2Collection intermediates = [];
        var untrustedChain = OpenSsl.GetUntrustedChain(store);
        for (var i = 0; i < OpenSsl.GetStackCount(untrustedChain); i++)
            intermediates.Add(Read(OpenSsl.GetStackItem(untrustedChain, i)));
        VerifyResult = _verifier.Verify(PeerCertificate, intermediates, _host, OpenSsl.GetSecurityLevel(_ssl));
        OpenSsl.SetVerifyError(store, VerifyResult.Code);
        return VerifyResult.Failure == TlsFailure.None;
    }

    private static X509Certificate2 Read(nint certificate)
    {
        var bytes = new byte[OpenSsl.EncodeCertificate(certificate, null)];
        fixed (byte* start = bytes)
        {
            var next = start;
            _ = OpenSsl.EncodeCertificate(certificate, &next);
        }

        return X509CertificateLoader.LoadCertificate(bytes);
    }
}
