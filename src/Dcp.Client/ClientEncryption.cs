using System.Buffers;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Wire;

namespace Dcp.Client;

/// <summary>
/// Negotiates TLS for a <see cref="SimpleQueryClient"/> before it logs in. As in libpq, sslmode determines
/// whether TLS is required and how the certificate is verified.
/// </summary>
public sealed class ClientEncryption(
    string host,
    string mode,
    string? rootCertificateFile,
    string? certificateFile,
    string? keyFile
)
{
    /// <summary>Returns the encrypted stream, or the original one if TLS is not used.</summary>
    /// <exception cref="IOException">Required TLS is unavailable, or the certificate is invalid.</exception>
    public async Task<Stream> NegotiateAsync(Stream stream, CancellationToken cancellation)
    {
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
        SslClientAuthenticationOptions options = new() { TargetHost = host };
        if (certificateFile is not null)
            options.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificateFile, keyFile)];
        if (mode is not ("verify-ca" or "verify-full"))
        {
#pragma warning disable CA5359 // As in libpq, prefer and require only protect against passive eavesdropping.
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
            return options;
        }

        if (rootCertificateFile is not null)
        {
            X509ChainPolicy policy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(rootCertificateFile);
            options.CertificateChainPolicy = policy;
        }

        if (mode == "verify-ca")
            options.RemoteCertificateValidationCallback = (_, _, _, errors) =>
                (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        return options;
    }
}
