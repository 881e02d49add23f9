using System.Runtime.InteropServices;
using System.Text;

namespace Dcp.Net.Tls;

/// <summary>
/// The functions of the system's OpenSSL (3, or 1.1.1) that dcp calls itself, with the constants from its headers.
/// Every argument is blittable. Check <see cref="LoadError"/> before you use any other member.
/// </summary>
internal static unsafe partial class OpenSsl
{
    internal const int ErrorWantRead = 2;
    internal const int ErrorZeroReturn = 6;

    internal const int VerifyNone = 0;
    internal const int VerifyPeer = 1;
    internal const int FailWithoutCertificate = 2;

    internal const int AddChainCertificateCommand = 14;
    internal const int ModeCommand = 33;
    internal const int SetSessionCacheModeCommand = 44;
    internal const int SetMaxSendFragmentCommand = 52;
    internal const int SetServerNameCommand = 55;
    private const int SetGroupsCommand = 92;
    internal const int SetAutomaticDhCommand = 118;
    internal const int SetMinVersionCommand = 123;
    internal const int SetMaxVersionCommand = 124;
    internal const int GetMinVersionCommand = 130;

    /// <summary>An idle connection holds no buffer in OpenSSL.</summary>
    internal const int ModeReleaseBuffers = 0x10;

    internal const ulong NoTicket = 1UL << 14;
    internal const ulong NoCompression = 1UL << 17;
    internal const ulong ServerPreference = 1UL << 22;
    internal const ulong NoRenegotiation = 1UL << 30;
    internal const ulong NoTls10 = 1UL << 26;
    internal const ulong NoTls12 = 1UL << 27;
    internal const ulong NoTls11 = 1UL << 28;
    internal const ulong NoTls13 = 1UL << 29;

    internal const int GetTagCommand = 0x10;
    internal const int SetTagCommand = 0x11;

    private const ulong NoCleanupAtExit = 0x80000;

    private const string SslLibrary = "libssl";
    private const string CryptoLibrary = "libcrypto";

    private static readonly string[] s_librarySuffixes = [".so.3", ".so.1.1", ".so"];

    private static readonly Lazy<string?> s_loadError = new(Load);

    /// <summary>The reason why OpenSSL cannot be used; null if it can. Any thread.</summary>
    internal static string? LoadError => s_loadError.Value;

    [LibraryImport(SslLibrary, EntryPoint = "TLS_method")]
    internal static partial nint TlsMethod();

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_new")]
    internal static partial nint NewContext(nint method);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_free")]
    internal static partial void FreeContext(nint context);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_ctrl")]
    internal static partial nint ControlContext(nint context, int command, nint number, nint pointer);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_options")]
    internal static partial ulong SetContextOptions(nint context, ulong options);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_cipher_list")]
    internal static partial int SetCiphers(nint context, byte* list);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_ciphersuites")]
    internal static partial int SetCiphers13(nint context, byte* list);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_get_ciphers")]
    internal static partial nint GetCiphers(nint context);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_use_certificate_ASN1")]
    internal static partial int UseCertificate(nint context, int length, byte* certificate);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_use_PrivateKey")]
    internal static partial int UseKey(nint context, nint key);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_check_private_key")]
    internal static partial int CheckKey(nint context);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_verify")]
    internal static partial void SetVerify(nint context, int mode, nint callback);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_cert_verify_callback")]
    internal static partial void SetVerifyCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, nint, int> callback,
        nint argument
    );

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_keylog_callback")]
    internal static partial void SetKeyLogCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, byte*, void> callback
    );

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_alpn_select_cb")]
    internal static partial void SetAlpnCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, byte**, byte*, byte*, uint, nint, int> callback,
        nint argument
    );

    /// <summary>The callback runs after the client's first message was read, before the server's response.</summary>
    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_cert_cb")]
    internal static partial void SetCertificateCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, nint, int> callback,
        nint argument
    );

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_security_level")]
    internal static partial void SetSecurityLevel(nint context, int level);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_get_security_level")]
    internal static partial int GetSecurityLevel(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_set_options")]
    internal static partial ulong SetSslOptions(nint ssl, ulong options);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_get_session")]
    internal static partial nint GetSession(nint ssl);

    /// <summary>0 if nothing was negotiated.</summary>
    [LibraryImport(SslLibrary, EntryPoint = "SSL_SESSION_get_max_fragment_length")]
    internal static partial byte GetMaxFragmentLength(nint session);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CTX_set_num_tickets")]
    internal static partial int SetTicketCount(nint context, nuint count);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_new")]
    internal static partial nint NewSsl(nint context);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_free")]
    internal static partial void FreeSsl(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_set_bio")]
    internal static partial void SetBio(nint ssl, nint read, nint write);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_set_accept_state")]
    internal static partial void SetAccepting(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_set_connect_state")]
    internal static partial void SetConnecting(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_ctrl")]
    internal static partial nint Control(nint ssl, int command, nint number, byte* pointer);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_set_alpn_protos")]
    internal static partial int SetAlpnProtocols(nint ssl, byte* protocols, uint length);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_get0_alpn_selected")]
    internal static partial void GetSelectedAlpn(nint ssl, byte** protocol, uint* length);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_do_handshake")]
    internal static partial int DoHandshake(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_read")]
    internal static partial int Read(nint ssl, byte* target, int size);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_write")]
    internal static partial int Write(nint ssl, byte* bytes, int count);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_shutdown")]
    internal static partial int Shutdown(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_get_error")]
    internal static partial int GetError(nint ssl, int result);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_version")]
    internal static partial int GetVersion(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_get_current_cipher")]
    internal static partial nint GetCurrentCipher(nint ssl);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CIPHER_get_protocol_id")]
    internal static partial ushort GetSuiteId(nint cipher);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CIPHER_find")]
    internal static partial nint FindCipher(nint ssl, byte* suite);

    [LibraryImport(SslLibrary, EntryPoint = "SSL_CIPHER_get_name")]
    internal static partial byte* GetCipherName(nint cipher);

    [LibraryImport(CryptoLibrary, EntryPoint = "d2i_AutoPrivateKey")]
    internal static partial nint ReadKey(nint reuse, byte** bytes, nint length);

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_PKEY_free")]
    internal static partial void FreeKey(nint key);

    [LibraryImport(CryptoLibrary, EntryPoint = "d2i_X509")]
    internal static partial nint ReadCertificate(nint reuse, byte** bytes, nint length);

    [LibraryImport(CryptoLibrary, EntryPoint = "X509_free")]
    internal static partial void FreeCertificate(nint certificate);

    /// <summary>
    /// Returns the length of the encoded certificate in bytes. It is written to *target unless that is null.
    /// </summary>
    [LibraryImport(CryptoLibrary, EntryPoint = "i2d_X509")]
    internal static partial int EncodeCertificate(nint certificate, byte** target);

    [LibraryImport(CryptoLibrary, EntryPoint = "X509_STORE_CTX_get0_cert")]
    internal static partial nint GetPeerCertificate(nint store);

    [LibraryImport(CryptoLibrary, EntryPoint = "X509_STORE_CTX_get0_untrusted")]
    internal static partial nint GetUntrustedChain(nint store);

    [LibraryImport(CryptoLibrary, EntryPoint = "X509_STORE_CTX_set_error")]
    internal static partial void SetVerifyError(nint store, int error);

    [LibraryImport(CryptoLibrary, EntryPoint = "OPENSSL_sk_num")]
    internal static partial int GetStackCount(nint stack);

    [LibraryImport(CryptoLibrary, EntryPoint = "OPENSSL_sk_value")]
    internal static partial nint GetStackItem(nint stack, int index);

    [LibraryImport(CryptoLibrary, EntryPoint = "ERR_clear_error")]
    internal static partial void ClearErrors();

    [LibraryImport(CryptoLibrary, EntryPoint = "ERR_get_error")]
    internal static partial nuint NextError();

    [LibraryImport(CryptoLibrary, EntryPoint = "ERR_error_string_n")]
    internal static partial void FormatError(nuint error, byte* text, nuint size);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_get_new_index")]
    internal static partial int NewBioType();

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_meth_new")]
    internal static partial nint NewBioMethod(int type, byte* name);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_meth_set_read")]
    internal static partial int SetBioRead(nint method, delegate* unmanaged[Cdecl]<nint, byte*, int, int> callback);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_meth_set_write")]
    internal static partial int SetBioWrite(nint method, delegate* unmanaged[Cdecl]<nint, byte*, int, int> callback);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_meth_set_ctrl")]
    internal static partial int SetBioControl(
        nint method,
        delegate* unmanaged[Cdecl]<nint, int, nint, nint, nint> callback
    );

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_new")]
    internal static partial nint NewBio(nint method);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_set_init")]
    internal static partial void SetBioInitialized(nint bio, int ready);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_set_flags")]
    internal static partial void SetBioFlags(nint bio, int flags);

    [LibraryImport(CryptoLibrary, EntryPoint = "BIO_clear_flags")]
    internal static partial void ClearBioFlags(nint bio, int flags);

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_aes_128_gcm")]
    internal static partial nint Aes128Gcm();

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_aes_256_gcm")]
    internal static partial nint Aes256Gcm();

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_chacha20_poly1305")]
    internal static partial nint ChaCha20Poly1305();

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CIPHER_CTX_new")]
    internal static partial nint NewCipherContext();

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CIPHER_CTX_free")]
    internal static partial void FreeCipherContext(nint cipher);

    /// <summary>Sets the algorithm and the key. May be slow, because OpenSSL looks the algorithm up.</summary>
    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CipherInit_ex")]
    internal static partial int SetCipher(
        nint cipher,
        nint algorithm,
        nint engine,
        byte* key,
        byte* nonce,
        int encrypt
    );

    /// <summary>Sets only the next nonce.</summary>
    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CipherInit_ex")]
    [SuppressGCTransition]
    internal static partial int SetCipherNonce(
        nint cipher,
        nint algorithm,
        nint engine,
        byte* key,
        byte* nonce,
        int encrypt
    );

    /// <summary>A whole record takes microseconds, so the GC may run meanwhile.</summary>
    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CipherUpdate")]
    internal static partial int UpdateCipher(nint cipher, byte* target, int* written, byte* bytes, int count);

    /// <summary>For the few bytes that are authenticated but not encrypted.</summary>
    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CipherUpdate")]
    [SuppressGCTransition]
    internal static partial int AddAssociatedData(nint cipher, byte* output, int* written, byte* bytes, int count);

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CipherFinal_ex")]
    [SuppressGCTransition]
    internal static partial int FinalizeCipher(nint cipher, byte* target, int* written);

    [LibraryImport(CryptoLibrary, EntryPoint = "EVP_CIPHER_CTX_ctrl")]
    [SuppressGCTransition]
    internal static partial int ControlCipher(nint cipher, int command, int number, byte* pointer);

    /// <summary>Sets the curves. False if one of them is unknown. Their names are separated by colons.</summary>
    internal static bool TrySetCurves(nint context, string names)
    {
        fixed (byte* list = Encoding.UTF8.GetBytes(names + '\0'))
            return ControlContext(context, SetGroupsCommand, 0, (nint)list) == 1;
    }

    /// <summary>The first error on this thread since <see cref="ClearErrors"/>.</summary>
    internal static OpenSslError? GetFirstError()
    {
        var error = NextError();
        if (error == 0)
            return null;
        const int size = 256;
        var text = stackalloc byte[size];
        FormatError(error, text, size);
        return new(error, Encoding.UTF8.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text)));
    }

    /// <summary>OpenSSL's configuration only allows validated algorithms. Version 1.1.1 does not report this.</summary>
    internal static bool IsFips() =>
        LoadError is null
        && NativeLibrary.TryGetExport(
            ResolveLibrary(CryptoLibrary),
            "EVP_default_properties_is_fips_enabled",
            out var function
        )
        && ((delegate* unmanaged[Cdecl]<nint, int>)function)(0) == 1;

    [LibraryImport(CryptoLibrary, EntryPoint = "OPENSSL_init_crypto")]
    private static partial int Initialize(ulong options, nint settings);

    private static string? Load()
    {
        NativeLibrary.SetDllImportResolver(typeof(OpenSsl).Assembly, static (name, _, _) => ResolveLibrary(name));
        if (ResolveLibrary(SslLibrary) == 0 || ResolveLibrary(CryptoLibrary) == 0)
            return $"TLS requires the system's OpenSSL: could not load {SslLibrary}{s_librarySuffixes[0]}";

        // By default, OpenSSL frees the state of all threads at exit, while they may still use it or free it too.
        // Only the first call into the library can turn that off.
        return Initialize(NoCleanupAtExit, 0) == 1 ? null : "could not initialize the system's OpenSSL";
    }

    private static nint ResolveLibrary(string name)
    {
        if (name is not (SslLibrary or CryptoLibrary))
            return 0;
        foreach (var suffix in s_librarySuffixes)
        {
            if (NativeLibrary.TryLoad(name + suffix, out var library))
                return library;
        }

        return 0;
    }
}
