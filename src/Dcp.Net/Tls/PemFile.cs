using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Net.Tls;

/// <summary>Reads PEM files, and reports problems with the name of the file.</summary>
internal static class PemFile
{
    internal static X509Certificate2Collection? ReadCertificates(string file, string? purpose, List<string> problems)
    {
        if (ReadText(file, problems) is not { } text)
            return null;
        X509Certificate2Collection certificates;
        try
        {
            certificates = PemCertificates.Parse(text, purpose);
        }
        catch (CryptographicException exception)
        {
            problems.Add($"{file}: contains an invalid certificate: {exception.Message}");
            return null;
        }

        if (certificates.Count > 0)
            return certificates;
        problems.Add(
            text.Contains("BEGIN TRUSTED CERTIFICATE", StringComparison.Ordinal)
                ? $"{file}: the trust settings of its certificates exclude this use"
                : $"{file}: contains no certificate in PEM format"
        );
        return null;
    }

    /// <summary>The certificate with its key, or null.</summary>
    internal static X509Certificate2? CombineWithKey(
        X509Certificate2 certificate,
        string certificateFile,
        string keyFile,
        List<string> problems
    )
    {
        if (ReadKeyText(keyFile, problems) is not { } text)
            return null;
        try
        {
            return X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), text);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            problems.Add(
                HasKeyOfSameAlgorithm(certificate, text)
                    ? $"{keyFile}: the private key does not match the certificate in {certificateFile}"
                    : $"{keyFile}: the private key is invalid or of the wrong type for {certificateFile}"
            );
            return null;
        }
    }

    /// <summary>The key as it is in the file, or null.</summary>
    internal static byte[]? ReadPkcs8Key(string keyFile, List<string> problems)
    {
        if (ReadKeyText(keyFile, problems) is not { } text)
            return null;
        for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var fields); rest = rest[fields.Location.End..])
        {
            if (rest[fields.Label] is "PRIVATE KEY")
                return Convert.FromBase64String(new(rest[fields.Base64Data]));
        }

        problems.Add($"{keyFile}: the private key is invalid or not in PKCS #8 format");
        return null;
    }

    private static string? ReadKeyText(string keyFile, List<string> problems)
    {
        if (ReadText(keyFile, problems) is not { } text)
            return null;
        if (
            text.Contains("-----BEGIN ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal)
            || text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal)
        )
        {
            problems.Add($"{keyFile}: the private key is encrypted; decrypt it with 'openssl pkey'");
            return null;
        }

        if (!text.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            problems.Add($"{keyFile}: contains no private key in PEM format");
            return null;
        }

        return text;
    }

    /// <summary>The text contains a readable key of the certificate's kind.</summary>
    private static bool HasKeyOfSameAlgorithm(X509Certificate2 certificate, string text)
    {
        using AsymmetricAlgorithm? key =
            certificate.GetRSAPublicKey() is not null ? RSA.Create()
            : certificate.GetECDsaPublicKey() is not null ? ECDsa.Create()
            : null;
        try
        {
            key?.ImportFromPem(text);
            return key is not null;
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private static string? ReadText(string file, List<string> problems)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            problems.Add($"{file}: No such file or directory");
        }
        catch (UnauthorizedAccessException)
        {
            problems.Add(
                $"{file}: cannot be read: {(Directory.Exists(file) ? "Is a directory" : "Permission denied")}"
            );
        }
        catch (IOException exception)
        {
            problems.Add($"{file}: cannot be read: {exception.Message}");
        }

        return null;
    }
}
