using System.CommandLine;
using Dcp.Tools.Workload;
using Dcp.Workload.Results;

namespace Dcp.Tests.Report;

public sealed class ReportCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-report-").FullName;
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_command_prints_the_report_s_path()
    {
        RunResultFile.Write(RunResultFile.GetPath(_directory, "flights.direct"), SampleRuns.Direct());

        Assert.Equal(0, Run(_directory));
        Assert.Equal(Path.Combine(_directory, "report.html"), _output.ToString().Trim());
        Assert.True(File.Exists(Path.Combine(_directory, "report.html")));
    }

    [Fact]
    public void A_damaged_result_is_skipped_and_named()
    {
        RunResultFile.Write(RunResultFile.GetPath(_directory, "flights.direct"), SampleRuns.Direct());
        File.WriteAllText(Path.Combine(_directory, "torn.run.json"), "{\"schema\":1,");

        Assert.Equal(1, Run(_directory));
        Assert.StartsWith($"dcp: skipped: {_directory}/torn.run.json", _error.ToString(), StringComparison.Ordinal);
        Assert.Contains(
            "<b>Skipped:</b>",
            File.ReadAllText(Path.Combine(_directory, "report.html")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_directory_without_results_is_a_one_line_error_with_exit_code_1()
    {
        Assert.Equal(1, Run(_directory));
        Assert.Equal($"dcp: {_directory}: no result files (*.run.json) found.", _error.ToString().Trim());
    }

    private int Run(string directory) =>
        ReportCommand
            .Create()
            .Parse([directory])
            .Invoke(new InvocationConfiguration { Output = _output, Error = _error });
}
