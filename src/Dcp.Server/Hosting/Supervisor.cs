using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net;
using Dcp.Server.Config;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>
/// Keeps the listening sockets, and runs dcp with them. If dcp crashes, it is started again at once, and new clients
/// wait in the kernel instead of being refused. If it keeps crashing, the supervisor ends too, so that the service
/// manager can react.
/// </summary>
/// <param name="command">The command line that starts dcp with the sockets.</param>
internal sealed partial class Supervisor(
    DcpConfig config,
    IReadOnlyList<string> command,
    ILogger logger,
    TimeProvider clock
)
{
    /// <summary>A process with a shorter life has crashed at its start.</summary>
    private static readonly TimeSpan s_shortLife = TimeSpan.FromSeconds(2);
    private const int MostShortLives = 5;
    private const int BadInput = 1;
    private const int Continue = 18;

    /// <summary>The interval of checks. A stopped process has to be found twice.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(200);

    private static readonly PosixSignal[] s_forwarded =
    [
        PosixSignal.SIGTERM,
        PosixSignal.SIGINT,
        PosixSignal.SIGQUIT,
        PosixSignal.SIGHUP,
        (PosixSignal)10,
        (PosixSignal)12,
    ];

    private readonly Lock _gate = new();
    private readonly List<int> _early = [];
    private int _child;
    private volatile bool _ending;

    /// <summary>Runs until dcp ends normally. Returns its exit code, or the last one if it keeps crashing.</summary>
    /// <exception cref="SocketException">An address is not available.</exception>
    internal async Task<int> RunAsync()
    {
        LostAddresses lost = new(config.Pooler.Strict, isTakeover: false, text =>
            logger.LogWarning("supervisor: {Text}", text)
        );
        List<(EndPoint EndPoint, ListenSettings Settings)> wanted = [];
        foreach (var (_, getSettings, findAsync) in ListenAddresses.OwnersIn(config))
        {
            var settings = getSettings();
            var endPoints = await findAsync(lost).ConfigureAwait(false);
            wanted.AddRange(endPoints.Select(endPoint => (endPoint, settings)));
        }

        List<KeptSocket> sockets = [];
        List<PosixSignalRegistration> signals = [];
        try
        {
            // This comes first, because once clients can connect, a signal is meant for dcp and not only for this
            // process.
            signals.AddRange(s_forwarded.Select(Forward));
            foreach (var (endPoint, settings) in wanted)
            {
                try
                {
                    sockets.Add(new KeptSocket(endPoint, settings));
                }
                catch (SocketException exception)
                {
                    lost.Add(endPoint, exception);
                }
            }

            if (sockets.Count == 0)
                lost.ThrowIfAny();
            return _ending ? 0 : await KeepRunningAsync(sockets).ConfigureAwait(false);
        }
        finally
        {
            foreach (var signal in signals)
                signal.Dispose();
            foreach (var socket in sockets)
                socket.Dispose();
        }
    }

    private async Task<int> KeepRunningAsync(List<KeptSocket> sockets)
    {
        for (var shortLives = 0; ; )
        {
            var began = clock.GetTimestamp();
            foreach (var socket in sockets)
                socket.Renew();
            var inherited =
                from socket in sockets
                where socket.Descriptor is not null
                select (socket.EndPoint, socket.Descriptor.GetValueOrDefault());
            var code = await RunOnceAsync(InheritedSockets.Write(inherited)).ConfigureAwait(false);
            if (code is 0 or BadInput || _ending)
                return code;
            shortLives = clock.GetElapsedTime(began) < s_shortLife ? shortLives + 1 : 0;
            if (shortLives >= MostShortLives)
            {
                logger.LogError(
                    "supervisor: dcp exited {Count} times right after startup (exit code {Code}), giving up",
                    shortLives,
                    code
                );
                return code;
            }

            logger.LogWarning("supervisor: dcp exited with code {Code}, restarting it", code);
        }
    }

    /// <summary>
    /// Runs dcp once. Its input is a pipe. If the supervisor is killed, the pipe closes, and dcp ends too.
    /// </summary>
    private async Task<int> RunOnceAsync(string inherited)
    {
        ProcessStartInfo info = new(command[0], command.Skip(1)) { RedirectStandardInput = true };
        info.Environment[InheritedSockets.Variable] = inherited;
        using var process = Process.Start(info) ?? throw new IOException($"could not start '{command[0]}'");
        lock (_gate)
        {
            _child = process.Id;
            foreach (var signal in _early)
                _ = Kill(_child, signal);
            _early.Clear();
        }

        await WatchAsync(process).ConfigureAwait(false);
        lock (_gate)
            _child = 0;
        return process.ExitCode;
    }

    /// <summary>
    /// Waits until the process ends. A stopped process is continued, because its clients are still connected and lose
    /// nothing.
    /// </summary>
    private async Task WatchAsync(Process process)
    {
        var end = process.WaitForExitAsync();
        for (var wasStopped = false; !end.IsCompleted; )
        {
            await Task.WhenAny(end, Task.Delay(s_look, clock)).ConfigureAwait(false);
            var isStopped = !end.IsCompleted && IsStopped(process.Id);
            if (isStopped && wasStopped)
            {
                logger.LogWarning("supervisor: dcp was stopped by a signal, resuming it");
                _ = Kill(process.Id, Continue);
            }

            wasStopped = isStopped;
        }

        await end.ConfigureAwait(false);
    }

    /// <summary>
    /// The process was stopped by SIGSTOP or a terminal. A debugger uses another state (proc_pid_stat(5)).
    /// </summary>
    private static bool IsStopped(int process)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{process}/stat");
            return stat[stat.LastIndexOf(')')..].StartsWith(") T", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private PosixSignalRegistration Forward(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            var ends = signal is PosixSignal.SIGTERM or PosixSignal.SIGINT or PosixSignal.SIGQUIT;
            if (ends)
                _ending = true;

            // dcp may be starting, with its process not known here yet. Signals that only change its behaviour are not
            // needed then.
            lock (_gate)
            {
                if (_child > 0)
                    _ = Kill(_child, Number(signal));
                else if (ends)
                    _early.Add(Number(signal));
            }
        });

    private static int Number(PosixSignal signal) =>
        signal switch
        {
            PosixSignal.SIGHUP => 1,
            PosixSignal.SIGINT => 2,
            PosixSignal.SIGQUIT => 3,
            PosixSignal.SIGTERM => 15,
            _ => (int)signal,
        };

    [LibraryImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Kill(int process, int signal);
}
