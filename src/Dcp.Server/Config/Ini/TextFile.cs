using System.Text;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Config.Ini;

/// <summary>Reads a whole text file, up to a limit. Never throws because of the file, but returns the reason.</summary>
internal static class TextFile
{
    /// <summary>Longest configuration file, in bytes. A real one has a few thousand.</summary>
    public const int MaxConfigSize = 16 << 20;

    /// <summary>Longest auth_file, in bytes. Enough for more than 300,000 SCRAM secrets.</summary>
    public const int MaxUserListSize = 64 << 20;

    /// <summary>The message for a single line with invalid UTF-8.</summary>
    public const string InvalidUtf8Message = "line ignored: invalid UTF-8";

    /// <summary>The message for invalid UTF-8 that makes the whole file unusable.</summary>
    public const string InvalidUtf8Error = "not a text file: invalid UTF-8";

    /// <summary>Time limit for the writer of a pipe.</summary>
    private static readonly TimeSpan s_pipeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The text of a file, or null with the problem and its position.</summary>
    public static string? Read(string path, int maxBytes, out Position at, out string error) =>
        ReadUndecoded(path, maxBytes, out at, out error) is { } bytes ? WireText.GetString(bytes) : null;

    /// <summary>
    /// Decodes UTF-8 after any byte order mark. Other bytes are escaped, so that a Latin-1 password keeps them.
    /// </summary>
    /// <inheritdoc cref="Read"/>
    public static string? Decode(byte[] content, string path, out Position at, out string error) =>
        Validate(content, path, out at, out error) is { } bytes ? WireText.GetString(bytes) : null;

    /// <summary>As <see cref="Read"/>, for a reader that saves memory by decoding one line at a time.</summary>
    public static ArraySegment<byte>? ReadUndecoded(string path, int maxBytes, out Position at, out string error)
    {
        at = new Position(path, 0);
        return ReadBytes(path, maxBytes, out error) is { } bytes ? Validate(bytes, path, out at, out error) : null;
    }

    /// <summary>Skips a byte order mark. Null if a reader would silently miss a part of the file.</summary>
    private static ArraySegment<byte>? Validate(
        ArraySegment<byte> content,
        string path,
        out Position at,
        out string error
    )
    {
        var bytes = content.AsSpan();
        (var line, error) =
            bytes.IndexOf((byte)0) is >= 0 and var index
                ? (
                    bytes[..index].Count((byte)'\n') + 1,
                    "not a text file: it contains a NUL byte; if it is UTF-16, save it as UTF-8"
                )
            : !bytes.Contains((byte)'\n') && bytes.TrimEnd((byte)'\r').Contains((byte)'\r')
                ? (1, "the lines end with CR only; save the file with LF or CRLF")
            : (0, "");
        at = new Position(path, line);
        if (error.Length > 0)
            return null;
        return content[(bytes.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0)..];
    }

    private static ArraySegment<byte>? ReadBytes(string path, int maxBytes, out string error)
    {
        error = "";
        try
        {
            if (Directory.Exists(path))
                error = "is a directory, not a file";
            else if (ReadAtMost(path, maxBytes) is { } bytes)
                return bytes;
            else
                error = $"larger than {maxBytes >> 20} MB";
        }
        catch (UnauthorizedAccessException)
        {
            error = "cannot be read: permission denied";
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            error = "no such file";
        }
        catch (Exception e) when (e is IOException or ArgumentException or NotSupportedException)
        {
            error = $"cannot be read: {e.Message}";
        }
        return null;
    }

    // Pipes and files in /proc have no length, so it only sizes the buffer.
    private static ArraySegment<byte>? ReadAtMost(string path, int maxBytes)
    {
        using var stream = FileOpener.Open(path, s_pipeTimeout)
            ?? throw new IOException("no process is writing to this pipe");
        if (stream.CanSeek && stream.Length > maxBytes)
            return null;
        using MemoryStream content = new(stream.CanSeek ? (int)stream.Length : 0);
        var block = new byte[4 << 10];
        int bytesRead;
        while ((bytesRead = stream.Read(block)) > 0)
        {
            if (content.Length + bytesRead > maxBytes)
                return null;
            content.Write(block, 0, bytesRead);
        }
        return new(content.GetBuffer(), 0, (int)content.Length);
    }
}

/// <summary>Opens files for reading, with a time limit. For a pipe, .NET would wait without end for a writer.</summary>
internal static class FileOpener
{
    private const int SetFlagsCommand = 4;

    /// <summary>Null if nothing was written to a pipe within the limit.</summary>
    /// <exception cref="IOException">The file cannot be opened, as with <see cref="FileStream"/>.</exception>
    internal static FileStream? Open(string path, TimeSpan timeout)
    {
        var handle = NativeFile.Open(path, NativeFile.NonBlocking | NativeFile.CloseOnExec, 0);
        if (handle.IsInvalid)
            return new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
        var descriptor = (int)handle.DangerousGetHandle();
        if (!NativeFile.Wait(descriptor, NativeFile.Readable, (int)timeout.TotalMilliseconds))
        {
            handle.Dispose();
            return null;
        }

        _ = NativeFile.Fcntl(descriptor, SetFlagsCommand, 0);
        return new FileStream(handle, FileAccess.Read, bufferSize: 0);
    }
}
