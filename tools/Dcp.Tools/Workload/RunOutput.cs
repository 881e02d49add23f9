using Dcp.Cli.Commands;
using Dcp.Terminal;
using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Running;

namespace Dcp.Tools.Workload;

/// <summary>
/// Prints and stores the tables and files of a run. If a file cannot be written, the run continues, the others are
/// written, and the failure is reported at the end.
/// </summary>
/// <param name="printsJson">Print only the result, as JSON.</param>
/// <param name="saveDirectory">Directory for CSV and summary; null for none.</param>
/// <param name="resultDirectory">Directory for the result file; null for none.</param>
internal sealed class RunOutput(bool printsJson, bool quiet, string? saveDirectory, string? resultDirectory)
    : IProgress<RunProgress>,
        IDisposable
{
    private readonly ResultFileWriter _fileWriter = new();
    private StreamWriter? _csvWriter;

    /// <summary>Prints and stores the table of a completed period.</summary>
    public void Report(RunProgress value)
    {
        if (value.PeriodRows is not IReadOnlyList<PeriodRow> rows)
            return;
        if (!printsJson && !quiet)
            Console.Out.WriteLine(PeriodTable.Format(rows, TextWidth.GetTerminalWidth()));
        if (saveDirectory is not null && !_fileWriter.HasFailed)
            _fileWriter.TryWrite(CsvPath(value.RunName), path => AppendCsv(path, rows));
    }

    /// <summary>Prints and stores the result.</summary>
    /// <exception cref="ExternalFailureException">A file could not be written. All others were.</exception>
    public void Finish(RunResult result)
    {
        var summary = RunText.Format(result);
        Console.Out.Write(
            printsJson ? RunResultFile.Format(result) + "\n"
            : TextWidth.GetTerminalWidth() is int width ? RunText.Format(result, width)
            : summary
        );
        if (resultDirectory is not null)
            _fileWriter.TryWrite(RunResultFile.GetPath(resultDirectory, result.RunName), path =>
                RunResultFile.Write(path, result)
            );
        if (saveDirectory is not null)
        {
            if (!_fileWriter.HasFailed)
                _fileWriter.TryWrite(CsvPath(result.RunName), path => AppendCsv(path, []));
            _fileWriter.TryWrite(Path.Combine(saveDirectory, result.RunName + ".txt"), path =>
                File.WriteAllText(path, summary)
            );
        }

        _fileWriter.ThrowIfFailed();
    }

    public void Dispose()
    {
        try
        {
            _csvWriter?.Dispose();
        }
        catch (IOException)
        {
            // Flushing failed, and the write error has already been reported.
        }
    }

    private string CsvPath(string runName) => Path.Combine(saveDirectory!, runName + ".csv");

    private void AppendCsv(string path, IReadOnlyList<PeriodRow> rows)
    {
        if (_csvWriter is null)
        {
            _csvWriter = new StreamWriter(path);
            _csvWriter.WriteLine(PeriodCsv.Header);
        }

        foreach (var row in rows)
            _csvWriter.WriteLine(PeriodCsv.Format(row));
        _csvWriter.Flush();
    }
}
