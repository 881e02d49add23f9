using System.ComponentModel;
using System.Diagnostics;
using Dcp.Net;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// A child process that runs <see cref="PamHelperProgram"/>, so that a module's crashes, signal handlers and waits
/// stay outside the pooler. One check at a time, on any thread.
/// </summary>
internal sealed class PamHelper : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task _exit;

    /// <exception cref="Win32Exception">The process cannot be started.</exception>
    internal PamHelper()
    {
        // The program's path may lead to another version after an upgrade.
        ProcessStartInfo startInfo = new("/proc/self/exe", [.. OwnProgram.HostArguments, PamHelperProgram.Argument])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        _process = ChildProcesses.Start(startInfo);
        _exit = _process.WaitForExitAsync();
    }

    internal int CheckCount { get; private set; }

    /// <summary>Its last check has ended with a reply, and it still runs.</summary>
    internal bool IsReady
    {
        get => field && !_process.HasExited;
        private set;
    }

    /// <summary>A check that is canceled is unverifiable, as is one that ends the process.</summary>
    internal async Task<PasswordVerdict> CheckAsync(PamRequest request, CancellationToken cancellation)
    {
        CheckCount++;
        IsReady = false;
        try
        {
            // A daemon that a module has forked may keep the pipes open after the helper's exit.
            var exchange = ExchangeAsync(request);
            if (await Task.WhenAny(exchange, _exit).WaitAsync(cancellation) == exchange && await exchange is { } line)
            {
                var verdict = request.ParseReply(line);
                IsReady = verdict is not null;
                return verdict ?? new(VerdictKind.Unverifiable, "pam: the helper process sent an invalid reply");
            }

            await _exit.WaitAsync(cancellation);
            return new(VerdictKind.Unverifiable, $"pam: the helper process {DescribeExit()}");
        }
        catch (OperationCanceledException)
        {
            return new(VerdictKind.Unverifiable, "pam: the login ended before the modules had responded");
        }
    }

    /// <summary>Kills the process, with the programs that its modules have started.</summary>
    public async ValueTask DisposeAsync()
    {
        ChildProcesses.KillGroup(_process);
        await _process.StandardInput.BaseStream.DisposeAsync();
        await _process.StandardOutput.BaseStream.DisposeAsync();
        _process.Dispose();
    }

    /// <summary>The reply; null if a pipe is closed first.</summary>
    private async Task<string?> ExchangeAsync(PamRequest request)
    {
        try
        {
            await _process.StandardInput.BaseStream.WriteAsync(request.Encode());
            return await _process.StandardOutput.ReadLineAsync();
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            return null;
        }
    }

    private string DescribeExit() =>
        _process.ExitCode > 128
            ? $"was terminated by signal {_process.ExitCode - 128}"
            : $"exited with status {_process.ExitCode}";
}
