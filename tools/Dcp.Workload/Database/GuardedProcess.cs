using System.Diagnostics;
using System.Globalization;

namespace Dcp.Workload.Database;

/// <summary>
/// A child process with a scratch directory, both of which are always cleaned up. A small shell script (the guard)
/// starts the command, waits for EOF on its own standard input, then stops the command and removes the directory. The
/// kernel closes that pipe however this process exits, so Ctrl-C, a crash and SIGKILL all trigger the cleanup. A
/// parent-death signal would not work, because it is tied to the thread that forked, and thread pool threads can exit.
/// The guard runs in its own session, so a terminal's Ctrl-C does not reach it.
/// </summary>
/// <remarks>Thread-safe. The command's output goes to the file <c>log</c> in the directory.</remarks>
public sealed class GuardedProcess : IAsyncDisposable
{
    // Arguments: $1 directory, $2 owner ("uid:gid" or empty), $3 stop signal, $4 tenths of a second until SIGKILL, then
    // the command.
    private const string GuardScript = """
        trap '' INT TERM HUP
        dir=$1 owner=$2 stop=$3 limit=$4
        shift 4
        cd "$dir" || exit 1
        # A shell's background command starts with INT and QUIT ignored, and a .NET program leaves them so.
        run="env --default-signal=INT,QUIT,TERM,HUP"
        if [ -n "$owner" ]; then
            chown -R "$owner" "$dir" || exit 1
            run="$run setpriv --reuid=${owner%:*} --regid=${owner#*:} --clear-groups"
        fi
        exec 3<&0
        (exec $run "$@") </dev/null >>"$dir/log" 2>&1 3<&- &
        pid=$!
        echo "$pid"
        (
            while read -r _; do :; done
            kill -s "$stop" "$pid" 2>/dev/null
            while [ "$limit" -gt 0 ] && kill -0 "$pid" 2>/dev/null; do sleep 0.1; limit=$((limit - 1)); done
            kill -s KILL "$pid" 2>/dev/null
        ) <&3 3<&- >/dev/null 2>&1 &
        watch=$!
        wait "$pid"
        status=$?
        kill -s KILL "$watch" 2>/dev/null
        [ "$status" -eq 0 ] || tail -n 20 "$dir/log" >&2
        cd / && rm -rf "$dir"
        exit "$status"
        """;

    /// <summary>
    /// Timeout for the cleanup after the command exits. A directory with hundreds of databases has a hundred thousand
    /// files to delete.
    /// </summary>
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromMinutes(3);

    private readonly Process _guard;
    private readonly Task<string> _stderr;
    private readonly TimeSpan _stopTimeout;

    private GuardedProcess(Process guard, Task<string> stderr, string directory, int pid, TimeSpan stopTimeout)
    {
        _guard = guard;
        _stderr = stderr;
        _stopTimeout = stopTimeout;
        Directory = directory;
        Pid = pid;
    }

    /// <summary>The scratch directory, which is removed when the process exits.</summary>
    public string Directory { get; }

    /// <summary>The process ID of the command, not of the guard.</summary>
    public int Pid { get; }

    public bool HasExited => _guard.HasExited;

    /// <summary>
    /// The command's exit code, or 128 + N if signal N killed it. Valid only between exit and disposal.
    /// </summary>
    public int ExitCode => _guard.ExitCode;

    /// <summary>Creates an empty scratch directory for <see cref="StartAsync"/>, readable only by its owner.</summary>
    public static string CreateDirectory(string prefix) => System.IO.Directory.CreateTempSubdirectory(prefix).FullName;

    /// <summary>
    /// Starts <paramref name="command"/> under a guard that removes <paramref name="directory"/> when it exits.
    /// </summary>
    /// <param name="directory">From <see cref="CreateDirectory"/>. Its ownership passes to the owner.</param>
    /// <param name="owner">The user to run as; null for the current user.</param>
    /// <param name="stopSignal">The signal that stops the command: <c>TERM</c>, <c>INT</c> or <c>QUIT</c>.</param>
    /// <param name="stopTimeout">Grace period before SIGKILL.</param>
    /// <exception cref="DatabaseUnavailableException">The command could not be started.</exception>
    public static async Task<GuardedProcess> StartAsync(
        string directory,
        UnixAccount? owner,
        string stopSignal,
        TimeSpan stopTimeout,
        IEnumerable<string> command,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        ProcessStartInfo info = new("setsid")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var stopTimeoutTenths = ((int)(stopTimeout.TotalSeconds * 10)).ToString(CultureInfo.InvariantCulture);
        var ownerIds = owner is null ? "" : $"{owner.Uid}:{owner.Gid}";
        string[] fixedArguments =
        [
            "sh",
            "-c",
            GuardScript,
            "dcp-guard",
            directory,
            ownerIds,
            stopSignal,
            stopTimeoutTenths,
        ];
        foreach (var argument in fixedArguments.Concat(command))
            info.ArgumentList.Add(argument);
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            info.Environment[name] = value;

        var guard = ExternalProgram.Start(info, "util-linux");
        var stderr = guard.StandardError.ReadToEndAsync();
        var pidLine = await guard.StandardOutput.ReadLineAsync();
        if (int.TryParse(pidLine, NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
            return new GuardedProcess(guard, stderr, directory, pid, stopTimeout);

        var reason = await stderr;
        guard.Dispose();
        System.IO.Directory.Delete(directory, recursive: true);
        throw new DatabaseUnavailableException($"Could not start {string.Join(' ', command)}: {reason.Trim()}");
    }

    /// <summary>
    /// Waits for the command to exit. Returns the last lines of its log, or an empty string if it succeeded.
    /// </summary>
    public async Task<string> WaitForExitAsync(CancellationToken cancellation)
    {
        await _guard.WaitForExitAsync(cancellation);
        return (await _stderr).Trim();
    }

    /// <summary>Stops the command and waits until its directory is removed. Safe to call twice.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            _guard.StandardInput.Close();
            using CancellationTokenSource timeout = new(_stopTimeout + s_cleanupTimeout);
            await _guard.WaitForExitAsync(timeout.Token);
        }
        catch (InvalidOperationException)
        {
            // Already disposed.
        }

        _guard.Dispose();
    }
}
