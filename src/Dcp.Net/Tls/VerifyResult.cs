namespace Dcp.Net.Tls;

/// <summary>The result of <see cref="CertificateVerifier"/>.</summary>
/// <param name="Code">OpenSSL's number for the error, which decides the alert for the other end.</param>
internal sealed record VerifyResult(TlsFailure Failure, string? Message, int Code)
{
    internal const int ExpiredCode = 10;
    internal const int UnknownIssuerCode = 20;
    internal const int WrongNameCode = 62;

    internal static VerifyResult Valid { get; } = new(TlsFailure.None, null, 0);
}
