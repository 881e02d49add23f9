using Dcp.Terminal;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Demo;

/// <summary>
/// The directory for the demo's results. Nothing is written until the end, so a demo without a finished round leaves
/// the previous results intact. Files that the demo did not create are never changed.
/// </summary>
internal sealed class OutputDirectory
{
    private readonly string _path;

    private OutputDirectory(string path) => _path = path;

    /// <exception cref="BadInputException">The path is a file, or contains unrelated files.</exception>
    /// <exception cref="ExternalFailureException">The directory is not writable.</exception>
    public static OutputDirectory Validate(string path)
    {
        if (File.Exists(path))
            throw new BadInputException($"--out {path}: exists and is not a directory");
        var unrelatedFile = Directory.Exists(path)
            ? Directory
                .EnumerateFileSystemEntries(path)
                .Select(Path.GetFileName)
                .FirstOrDefault(name => !ReportDirectory.FileNames.Contains(name) && !IsRunFile(name!))
            : null;
        if (unrelatedFile is not null)
            throw new BadInputException(
                $"--out {path}: '{unrelatedFile}' was not created by the demo; use a new or empty directory"
            );
        RequireWritable(path);
        return new OutputDirectory(path);
    }

    /// <summary>Writes the results and the report, and returns the report's path.</summary>
    /// <exception cref="ExternalFailureException">The directory cannot be written.</exception>
    public string Write(params IReadOnlyList<RunResult> results)
    {
        try
        {
            Directory.CreateDirectory(_path);
            foreach (var result in results)
                RunResultFile.Write(RunResultFile.GetPath(_path, result.RunName), result);

            // Leftover runs of the previous demo would otherwise appear in this report.
            HashSet<string> writtenFiles = [.. results.Select(result => result.RunName + RunResultFile.Extension)];
            foreach (
                var oldFile in Directory
                    .EnumerateFiles(_path)
                    .Where(file => IsRunFile(Path.GetFileName(file)))
                    .ToArray()
            )
            {
                if (!writtenFiles.Contains(Path.GetFileName(oldFile)))
                    File.Delete(oldFile);
            }

            return ReportBuilder.Write(_path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateError(_path, e);
        }
    }

    private static bool IsRunFile(string file) =>
        file.EndsWith(RunResultFile.Extension, StringComparison.Ordinal)
        && DemoProgram.IsRunName(file[..^RunResultFile.Extension.Length]);

    /// <summary>
    /// Tests write access and cleans up, so that the demo fails at the start instead of minutes later.
    /// </summary>
    private static void RequireWritable(string path)
    {
        List<string> newDirectories = [];
        for (
            var current = Path.GetFullPath(path);
            current is not null && !Directory.Exists(current);
            current = Path.GetDirectoryName(current)
        )
            newDirectories.Add(current);
        try
        {
            Directory.CreateDirectory(path);
            using FileStream probe = new(
                Path.Combine(path, Path.GetRandomFileName()),
                FileMode.CreateNew,
                FileAccess.Write,
                FileShare.None,
                1,
                FileOptions.DeleteOnClose
            );
            probe.WriteByte(0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CreateError(path, e);
        }
        finally
        {
            foreach (var directory in newDirectories.Where(Directory.Exists))
                Directory.Delete(directory);
        }
    }

    private static ExternalFailureException CreateError(string path, Exception e) =>
        new(
            $"--out {path} cannot be written: {e switch { UnauthorizedAccessException => "permission denied", DirectoryNotFoundException or FileNotFoundException => "cannot create the directory", _ => e.Message }}",
            e
        );
}
