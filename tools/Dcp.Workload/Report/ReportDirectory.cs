using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>Reads the result files in a directory.</summary>
public static class ReportDirectory
{
    public const string ReportFileName = "report.html";
    public const string OperationsFileName = "report.csv";
    public const string SamplesFileName = "report-samples.csv";
    public const string SummaryFileName = "report.json";

    /// <summary>The files of a report. No other file in the directory is ever overwritten.</summary>
    public static IReadOnlyList<string> FileNames { get; } =
    [ReportFileName, OperationsFileName, SamplesFileName, SummaryFileName];

    /// <summary>Reads every <c>*.run.json</c> of a directory, in the order of their names.</summary>
    /// <exception cref="InvalidDataException">
    /// The directory is missing or has no results, a file is invalid, or two runs have the same name.
    /// </exception>
    /// <param name="fileProblems">
    /// Receives an error message for each unreadable file, such as one left by a crash. If null, an unreadable file
    /// throws.
    /// </param>
    public static IReadOnlyList<RunResult> Read(string directory, ICollection<string>? fileProblems = null)
    {
        if (!Directory.Exists(directory))
            throw new InvalidDataException($"{directory}: no such directory.");
        string[] files =
        [
            .. Directory.GetFiles(directory, "*" + RunResultFile.Extension).Order(StringComparer.Ordinal),
        ];
        if (files.Length == 0)
            throw new InvalidDataException($"{directory}: no result files (*{RunResultFile.Extension}) found.");

        List<RunResult> runs = [];
        foreach (var file in files)
        {
            try
            {
                var run = RunResultFile.Read(file);
                if (runs.Any(other => other.RunName == run.RunName))
                    throw new InvalidDataException($"{file}: duplicate run name '{run.RunName}'.");
                runs.Add(run);
            }
            catch (InvalidDataException e) when (fileProblems is not null)
            {
                fileProblems.Add(e.Message);
            }
        }

        if (runs.Count == 0)
            throw new InvalidDataException(string.Join(' ', fileProblems ?? []));

        return runs;
    }
}
