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
/// <param name="json">Print only the result, as JSON.</param>
/// <param name="save">Directory for CSV and summary; null for none.</param>
/// <param name="output">Directory for the result file; null for none.</param>
internal sealed class RunOutput(bool json, bool quiet, string? save, string? output)
    : IProgress<RunProgress>,
        IDisposable
{
    private readonly FileKeeper _files = new();
    private StreamWriter? _csv;

    /// <summary>Prints and stores the table of a completed period.</summary>
    public void Report(RunProgress value)
    {
        if (value.Period is not IReadOnlyList<PeriodRow> rows)
            return;
        if (!json && !quiet)
            Console.Out.WriteLine(PeriodTable.Format(rows, TextWidth.OfTerminal()));
        if (save is not null && !_files.HasFailed)
            _files.Try(CsvPath(value.RunName), path => Append(path, rows));
    }

    /// <summary>Prints and stores the result.</summary>
    /// <exception cref="OutsideFailedException">A file could not be written. All others were.</exception>
    public void Finish(RunResult result)
    {
        var summary = RunText.Format(result);
        Console.Out.Write(
            json ? RunResultFile.Format(result) + "\n"
            : TextWidth.OfTerminal() is int width ? RunText.Format(result, width)
            : summary
        );
        if (output is not null)
            _files.Try(RunResultFile.PathFor(output, result.RunName), path => RunResultFile.Write(path, result));
        if (save is not null)
        {
            if (!_files.HasFailed)
                _files.Try(CsvPath(result.RunName), path => Append(path, []));
            _files.Try(Path.Combine(save, result.RunName + ".txt"), path => File.WriteAllText(path, summary));
        }

        _files.Complain();
    }

    public void Dispose()
    {
        try
        {
            _csv?.Dispose();
        }
        catch (IOException)
        {
            // Flushing failed, and the write error has already been reported.
        }
    }

    private string CsvPath(string runName) => Path.Combine(save!, runName + ".csv");

    private void Append(string path, IReadOnlyList<PeriodRow> rows)
    {
        if (_csv is null)
        {
            _csv = new StreamWriter(path);
            _csv.WriteLine(PeriodCsv.Header);
        }

        foreach (var row in rows)
            _csv.WriteLine(PeriodCsv.Format(row));
        _csv.Flush();
    }
}
