using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dcp.Net.Tls;

namespace Dcp.Server.Session;

/// <summary>
/// The certificate authorities that ldap.conf names. They are parsed again only after a file has changed, because the
/// system's whole bundle takes many times as long as the rest of a login. Any thread.
/// </summary>
internal sealed class LdapAuthorities
{
    private readonly Lock _lock = new();
    private FileVersion[] _parsedFiles = [];
    private X509Certificate2Collection _certificates = [];

    /// <summary>Null without a <paramref name="file"/>, unless the directory has certificates.</summary>
    /// <param name="directory">Often has keys and other files too, so only its valid certificates count.</param>
    /// <exception cref="IOException">The file cannot be read, or is invalid.</exception>
    internal X509Certificate2Collection? Load(string? file, string? directory)
    {
        FileVersion[] files = [.. file is null ? [] : (FileVersion[])[GetVersion(file)], .. ListFiles(directory)];
        lock (_lock)
        {
            if (!files.SequenceEqual(_parsedFiles))
            {
                _certificates = [.. files.SelectMany(Parse).DistinctBy(certificate => certificate.Thumbprint)];
                _parsedFiles = files;
            }

            return file is null && _certificates.Count == 0 ? null : _certificates;
        }
    }

    private static List<FileVersion> ListFiles(string? directory)
    {
        List<FileVersion> files = [];
        EnumerationOptions readableFiles = new() { IgnoreInaccessible = true };
        foreach (var path in Directory.Exists(directory) ? Directory.GetFiles(directory, "*", readableFiles) : [])
        {
            try
            {
                files.Add(GetVersion(path) with { IsOptional = true });
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                // A private key, or a link to a certificate that was removed.
            }
        }

        return files;
    }

    /// <summary>Opens the file, because .NET would otherwise describe a symbolic link and not its target.</summary>
    private static FileVersion GetVersion(string path)
    {
        using var handle = File.OpenHandle(path);
        return new FileVersion(path, File.GetLastWriteTimeUtc(handle), RandomAccess.GetLength(handle));
    }

    private static X509Certificate2Collection Parse(FileVersion file)
    {
        try
        {
            return PemCertificates.Parse(File.ReadAllText(file.Path), PemCertificates.ServerAuth);
        }
        catch (CryptographicException exception)
        {
            return file.IsOptional ? [] : throw new IOException($"{file.Path}: {exception.Message}");
        }
    }

    private readonly record struct FileVersion(string Path, DateTime ChangedAt, long Length, bool IsOptional = false);
}
