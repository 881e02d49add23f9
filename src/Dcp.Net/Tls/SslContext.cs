using System.Buffers.Binary;
using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Dcp.Net.Tls;

/// <summary>
/// The OpenSSL settings that all handshakes of one side share: the certificate, the versions, the cipher suites. Any
/// thread.
/// </summary>
internal sealed unsafe class SslContext : SafeHandle
{
    private const int Tls10 = 0x301;
    private const int Tls12 = 0x303;

    private SslContext(nint context)
        : base(0, ownsHandle: true) => SetHandle(context);

    public override bool IsInvalid => handle == 0;

    /// <summary>Null if OpenSSL rejects a setting; the problems then have the reason.</summary>
    /// <param name="verifyMode">The mode in which an accepting side asks for a certificate; null for the connecting
    /// side.</param>
    internal static SslContext? Create(
        TlsFiles files,
        LocalCertificate? certificate,
        int? verifyMode,
        List<string> problems
    )
    {
        if (OpenSsl.LoadError is { } loadError)
        {
            problems.Add(loadError);
            return null;
        }

        OpenSsl.ClearErrors();
        SslContext context = new(OpenSsl.NewContext(OpenSsl.TlsMethod()));
        if (
            !context.IsInvalid
            && context.TryAllow(files.Protocols)
            && context.TrySetSecurityLevel(files.SecurityLevel)
            && (files.CipherSuites is not { } suites || context.TryAllow(suites))
            && (files.Curves is not { } curves || OpenSsl.TrySetCurves(context.handle, curves))
            && (certificate is null || context.TryUseCertificate(certificate))
        )
        {
            context.Configure(verifyMode, files);
            return context;
        }

        problems.Add($"OpenSSL rejected the TLS settings: {OpenSsl.GetFirstError()?.Message ?? "no reason given"}");
        context.Dispose();
        return null;
    }

    protected override bool ReleaseHandle()
    {
        OpenSsl.FreeContext(handle);
        return true;
    }

    private void Configure(int? verifyMode, TlsFiles files)
    {
        // One ticket for each client. Drivers of .NET and Java use it for their next connection, which then needs no
        // signature. No tickets if clients need certificates, because each connection has to verify them.
        var allowsResumption = verifyMode == OpenSsl.VerifyNone;
        var options = OpenSsl.NoCompression | OpenSsl.NoRenegotiation | OpenSsl.ServerPreference;
        if (!allowsResumption)
            options |= OpenSsl.NoTicket;
        _ = OpenSsl.ControlContext(handle, OpenSsl.ModeCommand, OpenSsl.ModeReleaseBuffers, 0);
        _ = OpenSsl.ControlContext(handle, OpenSsl.SetSessionCacheModeCommand, 0, 0);
        _ = OpenSsl.ControlContext(handle, OpenSsl.SetAutomaticDhCommand, (int)files.DhMode, 0);
        _ = OpenSsl.SetTicketCount(handle, allowsResumption ? 1u : 0);
        _ = OpenSsl.SetContextOptions(handle, options);
        OpenSsl.SetVerify(handle, verifyMode ?? OpenSsl.VerifyPeer, 0);
        SslEngine.RegisterCallbacks(handle, exportsSecrets: files.UsesBuiltinRecords);
    }

    /// <summary>
    /// Sets the allowed TLS versions. With None, the system chooses, but never a version before TLS 1.2.
    /// </summary>
    private bool TryAllow(SslProtocols protocols)
    {
        if (protocols == SslProtocols.None)
        {
            return OpenSsl.ControlContext(handle, OpenSsl.GetMinVersionCommand, 0, 0) >= Tls12
                || OpenSsl.ControlContext(handle, OpenSsl.SetMinVersionCommand, Tls12, 0) == 1;
        }

        var excludedVersions = 0UL;
#pragma warning disable CS0618, SYSLIB0039, CA5397 // Old versions are only used if the administrator names them.
        if (!protocols.HasFlag(SslProtocols.Tls))
            excludedVersions |= OpenSsl.NoTls10;
        if (!protocols.HasFlag(SslProtocols.Tls11))
            excludedVersions |= OpenSsl.NoTls11;
#pragma warning restore CS0618, SYSLIB0039, CA5397
        if (!protocols.HasFlag(SslProtocols.Tls12))
            excludedVersions |= OpenSsl.NoTls12;
        if (!protocols.HasFlag(SslProtocols.Tls13))
            excludedVersions |= OpenSsl.NoTls13;
        _ = OpenSsl.SetContextOptions(handle, excludedVersions);
        return OpenSsl.ControlContext(handle, OpenSsl.SetMinVersionCommand, Tls10, 0) == 1
            && OpenSsl.ControlContext(handle, OpenSsl.SetMaxVersionCommand, 0, 0) == 1;
    }

    private bool TrySetSecurityLevel(int? level)
    {
        if (level is { } requested)
            OpenSsl.SetSecurityLevel(handle, requested);
        return true;
    }

    /// <summary>
    /// Sets the cipher suites by OpenSSL's names. If the list has none for TLS 1.3, or none for older versions, the
    /// system's choice applies to those.
    /// </summary>
    private bool TryAllow(IReadOnlyList<TlsCipherSuite> suites)
    {
        List<string> legacyNames = [];
        List<string> tls13Names = [];
        var ssl = OpenSsl.NewSsl(handle);
        var id = stackalloc byte[sizeof(ushort)];
        foreach (var suite in suites)
        {
            BinaryPrimitives.WriteUInt16BigEndian(new Span<byte>(id, sizeof(ushort)), (ushort)suite);
            var cipher = OpenSsl.FindCipher(ssl, id);
            if (cipher == 0)
                continue;
            var name = Encoding.UTF8.GetString(
                MemoryMarshal.CreateReadOnlySpanFromNullTerminated(OpenSsl.GetCipherName(cipher))
            );
            (id[0] == 0x13 ? tls13Names : legacyNames).Add(name);
        }

        OpenSsl.FreeSsl(ssl);
        fixed (byte* legacyList = Encoding.UTF8.GetBytes(string.Join(':', legacyNames) + '\0'))
        fixed (byte* tls13List = Encoding.UTF8.GetBytes(string.Join(':', tls13Names) + '\0'))
        {
            return (tls13Names.Count == 0 || OpenSsl.SetCiphers13(handle, tls13List) == 1)
                && (legacyNames.Count == 0 || OpenSsl.SetCiphers(handle, legacyList) == 1);
        }
    }

    private bool TryUseCertificate(LocalCertificate certificate)
    {
        fixed (byte* bytes = certificate.Certificate.RawData)
        {
            if (OpenSsl.UseCertificate(handle, certificate.Certificate.RawData.Length, bytes) != 1)
                return false;
        }

        foreach (var intermediate in certificate.Intermediates)
        {
            fixed (byte* bytes = intermediate.RawData)
            {
                var cursor = bytes;
                var x509 = OpenSsl.ReadCertificate(0, &cursor, intermediate.RawData.Length);
                if (OpenSsl.ControlContext(handle, OpenSsl.AddChainCertificateCommand, 0, x509) == 1)
                    continue;
                OpenSsl.FreeCertificate(x509);
                return false;
            }
        }

        return certificate.Pkcs8Key is { } key ? TryUseKey(key) : TryUseKey(certificate.Certificate);
    }

    private bool TryUseKey(X509Certificate2 certificate)
    {
        using var key = certificate.GetRSAPrivateKey() ?? (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey();
        if (key is null)
            return false;
        var bytes = key.ExportPkcs8PrivateKey();
        try
        {
            return TryUseKey(bytes);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(bytes);
        }
    }

    /// <summary>By itself, OpenSSL compares a key only with a certificate of the same type.</summary>
    private bool TryUseKey(byte[] pkcs8)
    {
        fixed (byte* start = pkcs8)
        {
            var cursor = start;
            var nativeKey = OpenSsl.ReadKey(0, &cursor, pkcs8.Length);
            var isInstalled = nativeKey != 0 && OpenSsl.UseKey(handle, nativeKey) == 1 && OpenSsl.CheckKey(handle) == 1;
            OpenSsl.FreeKey(nativeKey);
            return isInstalled;
        }
    }
}
