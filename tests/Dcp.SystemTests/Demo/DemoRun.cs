using System.Diagnostics;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Demo;

/// <summary>
/// A running <c>dcp demo</c> with its own temporary directory, which identifies its leftovers: files in that directory,
/// and processes whose environment names it.
/// </summary>
internal sealed class DemoRun : IAsyncDisposable
{
    private readonly Process _process;
    private readonly string _rootDirectory;
    private readonly StringBuilder _output = new();

    private DemoRun(Process process, string root)
    {
        _process = process;
        _rootDirectory = root;
    }

    /// <summary>The directory of <c>--out</c>.</summary>
    public string OutputPath => Path.Combine(_rootDirectory, "out");

    public string Output => _output.ToString();

    private string TempPath => Path.Combine(_rootDirectory, "tmp");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<DemoRun> StartAsync(params IEnumerable<string> arguments)
    {
        // An unprivileged PostgreSQL must be able to reach its data directory under this one.
        var root = Path.Combine(Path.GetTempPath(), $"dcp-demo-test-{Guid.NewGuid():N}");
        Directory.CreateDirectory(Path.Combine(root, "tmp"));
        ProcessStartInfo info = new(
            await DcpBinary.GetPathAsync(),
            ["demo", "--out", Path.Combine(root, "out"), .. arguments]
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        info.Environment["TMPDIR"] = Path.Combine(root, "tmp");

        // A build that is not compiled ahead of time would leave the runtime's own sockets there when killed.
        info.Environment["DOTNET_EnableDiagnostics"] = "0";
        var process = Process.Start(info) ?? throw new InvalidOperationException("Could not start dcp demo.");
        return new DemoRun(process, root);
    }

    /// <summary>Reads its output up to a line that contains a text.</summary>
    public async Task WaitForOutputAsync(string text)
    {
        while (await _process.StandardOutput.ReadLineAsync(Cancellation) is { } line)
        {
            _output.AppendLine(line);
            if (line.Contains(text, StringComparison.Ordinal))
                return;
        }

        var (exitCode, error) = await WaitForExitAsync();
        Assert.Fail($"'{text}' did not come, and the demo ended with {exitCode}: {error}\n{_output}");
    }

    /// <summary>Waits for the first run, which prints nothing until it has ended.</summary>
    public Task WaitForWorkerAsync() =>
        Eventually.MatchAsync(
            () => Task.FromResult<string[]>([.. ListProcesses()]),
            processes => processes.Any(process => process.Contains("workload worker", StringComparison.Ordinal)),
            seconds: 120
        );

    public void Signal(int signal) => Signals.Send(_process.Id, signal);

    /// <summary>Waits for the demo to exit, and returns its exit code and stderr.</summary>
    public async Task<(int ExitCode, string Error)> WaitForExitAsync()
    {
        var error = _process.StandardError.ReadToEndAsync(Cancellation);
        _output.Append(await _process.StandardOutput.ReadToEndAsync(Cancellation));
        await _process.WaitForExitAsync(Cancellation);
        return (_process.ExitCode, await error);
    }

    /// <summary>Waits until none of its processes and temporary files is left; fails after two minutes.</summary>
    public Task AssertNothingLeftAsync() =>
        Eventually.MatchAsync(
            () => Task.FromResult<string[]>([.. ListProcesses(), .. Directory.EnumerateFileSystemEntries(TempPath)]),
            leftovers => leftovers.Length == 0,
            seconds: 120
        );

    public ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.Dispose();
        Directory.Delete(_rootDirectory, recursive: true);
        return ValueTask.CompletedTask;
    }

    private IEnumerable<string> ListProcesses()
    {
        foreach (var directory in Directory.EnumerateDirectories("/proc"))
        {
            if (
                int.TryParse(Path.GetFileName(directory), out var pid)
                && ReadProcFile(pid, "environ").Contains(TempPath, StringComparison.Ordinal)
            )
                yield return $"process {pid} ({ReadProcFile(pid, "cmdline").Replace('\0', ' ')})";
        }
    }

    private static string ReadProcFile(int pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return "";
        }
    }
}
