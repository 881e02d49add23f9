using Dcp.Terminal;

namespace Dcp.Cli.Commands;

/// <summary>
/// Writes result files. A failure, such as a full disk, is reported at the end and does not stop the other writes.
/// </summary>
internal sealed class ResultFileWriter
{
    private readonly List<string> _failures = [];

    internal bool HasFailed => _failures.Count > 0;

    internal IReadOnlyList<string> Failures => _failures;

    internal void TryWrite(string path, Action<string> write)
    {
        var isNew = !File.Exists(path);
        try
        {
            write(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _failures.Add(e.Message.Contains(path, StringComparison.Ordinal) ? e.Message : $"{path}: {e.Message}");

            // An incomplete file could be mistaken for a complete one.
            if (isNew && File.Exists(path))
                File.Delete(path);
        }
    }

    /// <exception cref="ExternalFailureException">A file could not be written.</exception>
    internal void ThrowIfFailed()
    {
        if (HasFailed)
            throw new ExternalFailureException($"could not save all results: {string.Join("; ", _failures)}");
    }
}
