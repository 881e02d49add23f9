using System.Diagnostics;

namespace Dcp.Workload.Running.Workers;

/// <summary>A channel to a worker process.</summary>
internal sealed class ProcessChannel : IWorkerChannel
{
    private readonly Process _process;
    private readonly int _workerIndex;
    private readonly Task<string> _stderr;

    public ProcessChannel(Process process, int index)
    {
        _process = process;
        _workerIndex = index;
        _stderr = process.StandardError.ReadToEndAsync();
    }

    public TextWriter Input => _process.StandardInput;

    public TextReader Output => _process.StandardOutput;

    public async Task<string?> WaitForExitAsync()
    {
        await _process.WaitForExitAsync();
        var stderr = (await _stderr).Trim();
        return _process.ExitCode == 0
            ? null
            : $"worker {_workerIndex} exited with code {_process.ExitCode}{(stderr.Length == 0 ? "" : ": " + stderr)}";
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
        await _stderr;
        _process.Dispose();
    }
}
