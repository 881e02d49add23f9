using System.Diagnostics;
using System.Net.Sockets;
using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>
/// The processes of a benchmark, each with a scratch directory. They are stopped when this object is disposed or this
/// process exits.
/// </summary>
internal sealed class BenchProcesses : IAsyncDisposable
{
    internal const string ScratchPrefix = "dcp-bench-";

    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    private readonly List<GuardedProcess> _processes = [];

    /// <summary>Starts a program, and waits until it accepts connections.</summary>
    /// <exception cref="BenchException">The program exited, or did not start listening in time.</exception>
    internal async Task<BenchTarget> StartAsync(BenchProgram program, CancellationToken cancellation)
    {
        var port = FreePort.Find();
        var directory = GuardedProcess.CreateDirectory(ScratchPrefix);
        var command = program.WriteFiles(directory, port);

        // PgBouncer refuses to run as root, and all programs under test should run as the same user.
        var startedAt = Stopwatch.GetTimestamp();
        var process = await GuardedProcess.StartAsync(
            directory,
            UnixAccount.ForDatabase(),
            "INT",
            s_stopTimeout,
            command
        );
        _processes.Add(process);
        await WaitUntilListeningAsync(program.Name, process, port, cancellation);
        var startMs = Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
        return new BenchTarget(program.Name, program.Version, port, process.Pid, startMs);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
    }

    private static async Task WaitUntilListeningAsync(
        string name,
        GuardedProcess process,
        int port,
        CancellationToken cancellation
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(s_startTimeout);
        while (!process.HasExited)
        {
            try
            {
                using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync("127.0.0.1", port, timeout.Token);
                return;
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new BenchException($"{name} is not listening after {s_startTimeout.TotalSeconds:0} s");
            }
            catch (SocketException)
            {
                // Not listening yet.
            }

            await Task.Delay(s_pollInterval, cancellation);
        }

        throw new BenchException($"{name} exited during startup:\n{await process.WaitForExitAsync(cancellation)}");
    }
}
