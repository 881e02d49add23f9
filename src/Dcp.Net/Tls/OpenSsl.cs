using System.Runtime.InteropServices;
using System.Text;

namespace Dcp.Net.Tls;

/// <summary>
/// The functions of the system's OpenSSL (3, or 1.1.1) that dcp calls itself, with the constants from its headers.
/// Every argument is blittable. Check <see cref="LoadError"/> before you use any other member.
/// </summary>
internal static unsafe partial class OpenSsl
{
    internal const int WantRead = 2;
    internal const int ZeroReturn = 6;

    internal const int VerifyNone = 0;
    internal const int VerifyPeer = 1;
    internal const int FailWithoutCertificate = 2;

    internal const int AddChainCertificateCommand = 14;
    internal const int ModeCommand = 33;
    internal const int SetSessionCacheModeCommand = 44;
    internal const int SetServerNameCommand = 55;
    private const int SetGroupsCommand = 92;
    internal const int SetAutomaticDhCommand = 118;
    internal const int SetMinVersionCommand = 123;
    internal const int SetMaxVersionCommand = 124;
    internal const int GetMinVersionCommand = 130;

    /// <summary>An idle connection holds no buffer in OpenSSL.</summary>
    internal const int ReleaseBuffers = 0x10;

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

    private const string Ssl = "libssl";
    private const string Crypto = "libcrypto";

    private static readonly string[] s_librarySuffixes = [".so.3", ".so.1.1", ".so"];

    private static readonly Lazy<string?> s_loadError = new(Load);

    /// <summary>The reason why OpenSSL cannot be used; null if it can. Any thread.</summary>
    internal static string? LoadError => s_loadError.Value;

    [LibraryImport(Ssl, EntryPoint = "TLS_method")]
    internal static partial nint TlsMethod();

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_new")]
    internal static partial nint NewContext(nint method);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_free")]
    internal static partial void FreeContext(nint context);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_ctrl")]
    internal static partial nint ControlContext(nint context, int command, nint number, nint pointer);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_options")]
    internal static partial ulong SetOptions(nint context, ulong options);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_cipher_list")]
    internal static partial int SetCiphers(nint context, byte* list);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_ciphersuites")]
    internal static partial int SetCiphers13(nint context, byte* list);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_get_ciphers")]
    internal static partial nint GetCiphers(nint context);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_use_certificate_ASN1")]
    internal static partial int UseCertificate(nint context, int length, byte* certificate);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_use_PrivateKey")]
    internal static partial int UseKey(nint context, nint key);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_verify")]
    internal static partial void SetVerify(nint context, int mode, nint callback);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_cert_verify_callback")]
    internal static partial void SetVerifyCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, nint, int> callback,
        nint argument
    );

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_keylog_callback")]
    internal static partial void SetKeyLog(nint context, delegate* unmanaged[Cdecl]<nint, byte*, void> callback);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_alpn_select_cb")]
    internal static partial void SetAlpnCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, byte**, byte*, byte*, uint, nint, int> callback,
        nint argument
    );

    /// <summary>The callback runs after the client's first message was read, before the server's response.</summary>
    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_cert_cb")]
    internal static partial void SetCertificateCallback(
        nint context,
        delegate* unmanaged[Cdecl]<nint, nint, int> callback,
        nint argument
    );

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_security_level")]
    internal static partial void SetSecurityLevel(nint context, int level);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_security_level")]
    internal static partial int GetSecurityLevel(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_options")]
    internal static partial ulong SetSslOptions(nint ssl, ulong options);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_session")]
    internal static partial nint GetSession(nint ssl);

    /// <summary>0 if nothing was negotiated.</summary>
    [LibraryImport(Ssl, EntryPoint = "SSL_SESSION_get_max_fragment_length")]
    internal static partial byte GetMaxFragmentLength(nint session);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_num_tickets")]
    internal static partial int SetTickets(nint context, nuint count);

    [LibraryImport(Ssl, EntryPoint = "SSL_new")]
    internal static partial nint New(nint context);

    [LibraryImport(Ssl, EntryPoint = "SSL_free")]
    internal static partial void Free(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_bio")]
    internal static partial void SetBio(nint ssl, nint read, nint write);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_accept_state")]
    internal static partial void SetAccepting(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_connect_state")]
    internal static partial void SetConnecting(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_ctrl")]
    internal static partial nint Control(nint ssl, int command, nint number, byte* pointer);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_alpn_protos")]
    internal static partial int SetAlpnProtocols(nint ssl, byte* protocols, uint length);

    [LibraryImport(Ssl, EntryPoint = "SSL_get0_alpn_selected")]
    internal static partial void GetSelectedAlpn(nint ssl, byte** protocol, uint* length);

    [LibraryImport(Ssl, EntryPoint = "SSL_do_handshake")]
    internal static partial int DoHandshake(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_read")]
    internal static partial int Read(nint ssl, byte* target, int size);

    [LibraryImport(Ssl, EntryPoint = "SSL_write")]
    internal static partial int Write(nint ssl, byte* bytes, int count);

    [LibraryImport(Ssl, EntryPoint = "SSL_shutdown")]
    internal static partial int Shutdown(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_error")]
    internal static partial int GetError(nint ssl, int result);

    [LibraryImport(Ssl, EntryPoint = "SSL_version")]
    internal static partial int GetVersion(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_current_cipher")]
    internal static partial nint GetCurrentCipher(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_CIPHER_get_protocol_id")]
    internal static partial ushort GetSuiteId(nint cipher);

    [LibraryImport(Ssl, EntryPoint = "SSL_CIPHER_find")]
    internal static partial nint FindCipher(nint ssl, byte* suite);

    [LibraryImport(Ssl, EntryPoint = "SSL_CIPHER_get_name")]
    internal static partial byte* GetCipherName(nint cipher);

    [LibraryImport(Crypto, EntryPoint = "d2i_AutoPrivateKey")]
    internal static partial nint ReadKey(nint reuse, byte** bytes, nint length);

    [LibraryImport(Crypto, EntryPoint = "EVP_PKEY_free")]
    internal static partial void FreeKey(nint key);

    [LibraryImport(Crypto, EntryPoint = "d2i_X509")]
    internal static partial nint ReadCertificate(nint reuse, byte** bytes, nint length);

    [LibraryImport(Crypto, EntryPoint = "X509_free")]
    internal static partial void FreeCertificate(nint certificate);

    /// <summary>
    /// Returns the length of the encoded certificate in bytes. It is written to *target unless that is null.
    /// </summary>
    [LibraryImport(Crypto, EntryPoint = "i2d_X509")]
    internal static partial int EncodeCertificate(nint certificate, byte** target);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_get0_cert")]
    internal static partial nint GetPeerCertificate(nint store);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_get0_untrusted")]
    internal static partial nint GetUntrustedChain(nint store);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_set_error")]
    internal static partial void SetVerifyError(nint store, int error);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_num")]
    internal static partial int GetStackCount(nint stack);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_value")]
    internal static partial nint GetStackItem(nint stack, int index);

    [LibraryImport(Crypto, EntryPoint = "ERR_clear_error")]
    internal static partial void ClearErrors();

    [LibraryImport(Crypto, EntryPoint = "ERR_get_error")]
    internal static partial nuint NextError();

    [LibraryImport(Crypto, EntryPoint = "ERR_error_string_n")]
    internal static partial void FormatError(nuint error, byte* text, nuint size);

    [LibraryImport(Crypto, EntryPoint = "BIO_get_new_index")]
    internal static partial int NewBioType();

    [LibraryImport(Crypto, EntryPoint = "BIO_meth_new")]
    internal static partial nint NewBioMethod(int type, byte* name);

    [LibraryImport(Crypto, EntryPoint = "BIO_meth_set_read")]
    internal static partial int SetBioRead(nint method, delegate* unmanaged[Cdecl]<nint, byte*, int, int> callback);

    [LibraryImport(Crypto, EntryPoint = "BIO_meth_set_write")]
    internal static partial int SetBioWrite(nint method, delegate* unmanaged[Cdecl]<nint, byte*, int, int> callback);

    [LibraryImport(Crypto, EntryPoint = "BIO_meth_set_ctrl")]
    internal static partial int SetBioControl(
        nint method,
        delegate* unmanaged[Cdecl]<nint, int, nint, nint, nint> callback
    );

    [LibraryImport(Crypto, EntryPoint = "BIO_new")]
    internal static partial nint NewBio(nint method);

    [LibraryImport(Crypto, EntryPoint = "BIO_set_init")]
    internal static partial void SetBioInitialized(nint bio, int ready);

    [LibraryImport(Crypto, EntryPoint = "BIO_set_flags")]
    internal static partial void SetBioFlags(nint bio, int flags);

    [LibraryImport(Crypto, EntryPoint = "BIO_clear_flags")]
    internal static partial void ClearBioFlags(nint bio, int flags);

    [LibraryImport(Crypto, EntryPoint = "EVP_aes_128_gcm")]
    internal static partial nint Aes128Gcm();

    [LibraryImport(Crypto, EntryPoint = "EVP_aes_256_gcm")]
    internal static partial nint Aes256Gcm();

    [LibraryImport(Crypto, EntryPoint = "EVP_chacha20_poly1305")]
    internal static partial nint ChaCha20Poly1305();

    [LibraryImport(Crypto, EntryPoint = "EVP_CIPHER_CTX_new")]
    internal static partial nint NewCipher();

    [LibraryImport(Crypto, EntryPoint = "EVP_CIPHER_CTX_free")]
    internal static partial void FreeCipher(nint cipher);

    /// <summary>Sets the algorithm and the key. May be slow, because OpenSSL looks the algorithm up.</summary>
    [LibraryImport(Crypto, EntryPoint = "EVP_CipherInit_ex")]
    internal static partial int SetCipher(nint cipher, nint kind, nint engine, byte* key, byte* nonce, int encrypt);

    /// <summary>Sets only the next nonce.</summary>
    [LibraryImport(Crypto, EntryPoint = "EVP_CipherInit_ex")]
    [SuppressGCTransition]
    internal static partial int StartCipher(nint cipher, nint kind, nint engine, byte* key, byte* nonce, int encrypt);

    /// <summary>A whole record takes microseconds, so the GC may run meanwhile.</summary>
    [LibraryImport(Crypto, EntryPoint = "EVP_CipherUpdate")]
    internal static partial int UpdateCipher(nint cipher, byte* target, int* written, byte* bytes, int count);

    /// <summary>For the few bytes that are authenticated but not encrypted.</summary>
    [LibraryImport(Crypto, EntryPoint = "EVP_CipherUpdate")]
    [SuppressGCTransition]
    internal static partial int Authenticate(nint cipher, byte* none, int* written, byte* bytes, int count);

    [LibraryImport(Crypto, EntryPoint = "EVP_CipherFinal_ex")]
    [SuppressGCTransition]
    internal static partial int FinalizeCipher(nint cipher, byte* target, int* written);

    [LibraryImport(Crypto, EntryPoint = "EVP_CIPHER_CTX_ctrl")]
    [SuppressGCTransition]
    internal static partial int ControlCipher(nint cipher, int command, int number, byte* pointer);

    /// <summary>Sets the curves. False if one of them is unknown. Their names are separated by colons.</summary>
    internal static bool TrySetCurves(nint context, string names)
    {
        fixed (byte* list = Encoding.UTF8.GetBytes(names + '\0'))
            return ControlContext(context, SetGroupsCommand, 0, (nint)list) == 1;
    }

    /// <summary>The first error on this thread since <see cref="ClearErrors"/>, in OpenSSL's words.</summary>
    internal static string? GetFirstError()
    {
        var error = NextError();
        if (error == 0)
            return null;
        const int size = 256;
        var text = stackalloc byte[size];
        FormatError(error, text, size);
        return Encoding.UTF8.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text));
    }

    /// <summary>OpenSSL's configuration only allows validated algorithms. Version 1.1.1 does not report this.</summary>
    internal static bool IsFips() =>
        LoadError is null
        && NativeLibrary.TryGetExport(
            ResolveLibrary(Crypto),
            "EVP_default_properties_is_fips_enabled",
            out var function
        )
        && ((delegate* unmanaged[Cdecl]<nint, int>)function)(0) == 1;

    private static string? Load()
    {
        NativeLibrary.SetDllImportResolver(typeof(OpenSsl).Assembly, static (name, _, _) => ResolveLibrary(name));
        return ResolveLibrary(Ssl) != 0 && ResolveLibrary(Crypto) != 0
            ? null
            : $"TLS requires the system's OpenSSL: could not load {Ssl}{s_librarySuffixes[0]}";
    }

    private static nint ResolveLibrary(string name)
    {
        if (name is not (Ssl or Crypto))
            return 0;
        foreach (var version in s_librarySuffixes)
        {
            if (NativeLibrary.TryLoad(name + version, out var library))
                return library;
        }

        return 0;
    }
}
