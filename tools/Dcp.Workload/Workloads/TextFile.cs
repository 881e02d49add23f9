using System.Text;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads;

/// <summary>Reads a user's script, schedule or arguments.</summary>
internal static class TextFile
{
    private const int MaxWorkloadFileSize = 4 << 20;

    /// <summary>Strict, so that a file in a legacy code page is rejected instead of being misread.</summary>
    private static readonly UTF8Encoding s_utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <exception cref="BadInputException">The file is missing, unreadable, too large or wrongly encoded.</exception>
    public static string Read(string path)
    {
        try
        {
            return new FileInfo(path) is { Exists: true, Length: > MaxWorkloadFileSize }
                ? throw new BadInputException($"{path}: the file is larger than {MaxWorkloadFileSize >> 20} MB")
                : File.ReadAllText(path, s_utf8);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new BadInputException($"{path}: no such file", e);
        }
        catch (DecoderFallbackException e)
        {
            throw new BadInputException($"{path}: the text is not valid UTF-8; save the file as UTF-8", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BadInputException($"{path}: cannot be read: {e.Message}", e);
        }
    }
}
