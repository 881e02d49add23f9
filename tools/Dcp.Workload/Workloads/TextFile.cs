using System.Text;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads;

/// <summary>
/// Reads a user's text file. A file in a legacy code page is rejected instead of being misread, because its first
/// accented letter is invalid UTF-8.
/// </summary>
internal static class TextFile
{
    private static readonly (byte[] Mark, Encoding Encoding)[] ByteOrderMarks =
    [
        ([0xEF, 0xBB, 0xBF], new UTF8Encoding(false, throwOnInvalidBytes: true)),
        ([0xFF, 0xFE], new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true)),
        ([0xFE, 0xFF], new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true)),
    ];

    /// <exception cref="BadInputException">
    /// The file is missing or unreadable, or is neither UTF-8 nor UTF-16 with a byte order mark.
    /// </exception>
    public static string Read(string path)
    {
        try
        {
            return Decode(path, File.ReadAllBytes(path));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new BadInputException($"{path}: no such file", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BadInputException($"{path}: cannot be read: {e.Message}", e);
        }
    }

    internal static string Decode(string path, byte[] bytes)
    {
        var (mark, encoding) = ByteOrderMarks.FirstOrDefault(entry => bytes.AsSpan().StartsWith(entry.Mark));
        encoding ??= ByteOrderMarks[0].Encoding;
        var content = bytes.AsSpan(mark?.Length ?? 0);
        try
        {
            var decoded = encoding.GetString(content);
            var nulIndex = decoded.IndexOf('\0', StringComparison.Ordinal);
            return nulIndex < 0
                ? decoded
                : throw CreateEncodingError(path, decoded.AsSpan(0, nulIndex).Count('\n'), "a zero byte");
        }
        catch (DecoderFallbackException e)
        {
            var invalidPart = e.BytesUnknown is { Length: > 0 } invalidBytes
                ? $"the byte 0x{invalidBytes[0]:X2}"
                : "half a character";
            throw CreateEncodingError(
                path,
                content[..Math.Clamp(e.Index, 0, content.Length)].Count((byte)'\n'),
                invalidPart
            );
        }
    }

    private static BadInputException CreateEncodingError(string path, int lineIndex, string invalidPart) =>
        new($"{path}:{lineIndex + 1}: {invalidPart} is not valid UTF-8 text; save the file as UTF-8");
}
