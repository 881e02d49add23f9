using System.Buffers;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Wire;

namespace Dcp.Terminal;

/// <summary>
/// Negotiates TLS for a <see cref="Client.SimpleQueryClient"/> before it logs in. As in libpq, sslmode determines
/// whether TLS is required and how the certificate is verified.
/// </summary>
internal sealed class ClientEncryption(LibpqSettings settings)
{
    /// <summary>Returns the encrypted stream, or the original one if TLS is not used.</summary>
    /// <exception cref="IOException">Required TLS is unavailable, or the certificate is invalid.</exception>
    public async Task<Stream> NegotiateAsync(Stream stream, CancellationToken cancellation)
    {
        var mode = settings.SslMode;
        if (mode is "disable" or "allow")
            return stream;

        ArrayBufferWriter<byte> request = new();
        FrontendMessages.WriteSslRequest(request);
        await stream.WriteAsync(request.WrittenMemory, cancellation);

        // Read exactly one byte, so that plaintext after it cannot be mistaken for data received over TLS.
        var response = new byte[1];
        await stream.ReadExactlyAsync(response, cancellation);
        if (response[0] != (byte)'S')
        {
            return mode == "prefer"
                ? stream
                : throw new IOException($"the server does not support TLS, but sslmode={mode} requires it");
        }

        SslStream sslStream = new(stream);
        try
        {
            await sslStream.AuthenticateAsClientAsync(CreateOptions(), cancellation);
            return sslStream;
        }
        catch (Exception e) when (e is AuthenticationException or CryptographicException or UnauthorizedAccessException)
        {
            await sslStream.DisposeAsync();
            throw new IOException($"TLS: {e.Message}", e);
        }
    }

    private SslClientAuthenticationOptions CreateOptions()
    {
        SslClientAuthenticationOptions options = new() { TargetHost = settings.Hosts[0].Host };
        if (settings["sslcert"] is { } certificateFile)
            options.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificateFile, settings["sslkey"])];
        if (settings.SslMode is not ("verify-ca" or "verify-full"))
        {
#pragma warning disable CA5359 // As in libpq, prefer and require only protect against passive eavesdropping.
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
            return options;
        }

        if (settings.RootCertificate is { } rootCertificateFile)
        {
            X509ChainPolicy policy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(rootCertificateFile);
            options.CertificateChainPolicy = policy;
        }

        if (settings.SslMode == "verify-ca")
            options.RemoteCertificateValidationCallback = (_, _, _, errors) =>
                (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        return options;
    }
}
