using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Npgsql;

namespace Dcp.Terminal;

/// <summary>
/// TLS for a <see cref="Client.SimpleQueryClient"/>, started before its login. As with libpq, the sslmode decides
/// whether it is required and how the certificate is verified.
/// </summary>
/// <param name="host">The name that a certificate must be for.</param>
/// <param name="rootCertificate">
/// File of the authorities that are trusted for verify-ca and verify-full; null: the system's.
/// </param>
internal sealed class ClientEncryption(SslMode mode, string host, string? rootCertificate)
{
    /// <summary>The same stream where neither side insists.</summary>
    /// <exception cref="IOException">The server has no TLS, or a certificate that will not do.</exception>
    public async Task<Stream> BeginAsync(Stream stream, CancellationToken cancellation)
    {
        if (mode is SslMode.Disable or SslMode.Allow)
            return stream;

        // The length, and the code of an SSLRequest:
        // https://www.postgresql.org/docs/current/protocol-message-formats.html
        byte[] request = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];
        await stream.WriteAsync(request, cancellation);

        // Exactly one byte: unencrypted data after it must not be read as if it had arrived through TLS.
        var answer = new byte[1];
        await stream.ReadExactlyAsync(answer, cancellation);
        if (answer[0] != (byte)'S')
        {
            return mode == SslMode.Prefer
                ? stream
                : throw new IOException($"the server has no TLS, and sslmode={Word(mode)} asks for it");
        }

        SslStream encrypted = new(stream);
        try
        {
            await encrypted.AuthenticateAsClientAsync(Options(), cancellation);
            return encrypted;
        }
        catch (Exception e) when (e is AuthenticationException or CryptographicException or UnauthorizedAccessException)
        {
            await encrypted.DisposeAsync();
            throw new IOException($"TLS: {e.Message}", e);
        }
    }

    private SslClientAuthenticationOptions Options()
    {
        SslClientAuthenticationOptions options = new() { TargetHost = host };
        if (mode is not (SslMode.VerifyCA or SslMode.VerifyFull))
        {
#pragma warning disable CA5359 // sslmode=prefer and require are against listeners only, as in libpq
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
            return options;
        }

        if (rootCertificate is { } file)
        {
            X509ChainPolicy policy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(file);
            options.CertificateChainPolicy = policy;
        }

        if (mode == SslMode.VerifyCA)
            options.RemoteCertificateValidationCallback = (_, _, _, errors) =>
                (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        return options;
    }

    private static string Word(SslMode mode) =>
        mode switch
        {
            SslMode.VerifyCA => "verify-ca",
            SslMode.VerifyFull => "verify-full",
            _ => "require",
        };
}
