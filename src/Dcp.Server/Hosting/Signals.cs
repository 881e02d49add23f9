using System.Runtime.InteropServices;
using System.Text;
using Dcp.Server.Admin;
using Dcp.Server.Pools;

namespace Dcp.Server.Hosting;

/// <summary>
/// Handles PgBouncer's signals: HUP reloads, TERM waits for clients, INT for servers, a second one and QUIT end at
/// once, USR1 and USR2 pause and resume. Create this before clients can connect, so that no signal ends the process
/// while it has clients. Earlier signals are deferred until <see cref="Begin"/>.
/// </summary>
internal sealed class Signals : IDisposable
{
    // Linux's numbers. PosixSignal accepts a number if it has no name for a signal.
    private const PosixSignal Usr1 = (PosixSignal)10;
    private const PosixSignal Usr2 = (PosixSignal)12;

    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly TaskCompletionSource<bool> _startCompletion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Pooler _pooler;

    internal Signals(Pooler pooler)
    {
        _pooler = pooler;
        Register(PosixSignal.SIGHUP, () =>
        {
            pooler.Log.Note("got SIGHUP, re-reading config");
            ServiceManager.NotifyReloading(TimeProvider.System);
            pooler.Log.Reopen();
            pooler.Reload();
            ServiceManager.NotifyReady();
        });
        Register(PosixSignal.SIGTERM, () =>
        {
            // SIGTERM is the image's stop signal. Only deployments of PgBouncer expect it to wait for idle clients.
            var isContainerStop = pooler.Host.Registry.Config is { IsInContainer: true, ReplacesPgBouncerImage: false };
            BeginShutdown("SIGTERM", isContainerStop ? ShutdownMode.WaitForServers : ShutdownMode.WaitForClients);
        });
        Register(PosixSignal.SIGINT, () => BeginShutdown("SIGINT", ShutdownMode.WaitForServers));
        Register(PosixSignal.SIGQUIT, () =>
        {
            pooler.Log.Note("got SIGQUIT, fast exit");
            pooler.Shutdown(ShutdownMode.Immediate);
        });
        Register(Usr1, () =>
        {
            if (pooler.Host.Pools.IsAllPaused || pooler.Host.IsSuspended)
                pooler.Log.Note("got SIGUSR1, but already paused/suspended");
            else
            {
                pooler.Log.Note("got SIGUSR1, pausing all activity");
                pooler.Host.Pools.PauseAll();
            }
        });
        Register(Usr2, () =>
        {
            if (pooler.IsShuttingDown)
                pooler.Log.Note("got SIGUSR2 while shutting down, ignoring");
            else if (pooler.Host.IsSuspended)
            {
                pooler.Log.Note("got SIGUSR2, continuing from SUSPEND");
                pooler.Host.Resume();
            }
            else if (pooler.Host.Pools.IsAllPaused)
            {
                pooler.Log.Note("got SIGUSR2, continuing from PAUSE");
                _ = pooler.Log.WatchAsync(ResumeAsync(), "SIGUSR2");
            }
            else
            {
                pooler.Log.Note("got SIGUSR2, but not paused/suspended");
            }
        });

        void BeginShutdown(string signal, ShutdownMode mode)
        {
            var description =
                mode == ShutdownMode.WaitForClients
                    ? "waiting for all clients disconnect"
                    : "waiting for all servers connections to be released";
            pooler.Log.Note(
                pooler.IsShuttingDown
                    ? $"got {signal} while shutting down, fast exit"
                    : $"got {signal}, shutting down, {description}"
            );
            pooler.Shutdown(mode);
        }
    }

    /// <summary>Begins to handle signals, because the pooler has started.</summary>
    internal void Begin()
    {
        if (_pooler.Host.Registry.Config.ReplacesPgBouncerImage)
            RenameProcess("pgbouncer");
        _startCompletion.TrySetResult(true);
    }

    public void Dispose()
    {
        _startCompletion.TrySetResult(false);
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private async Task ResumeAsync()
    {
        await MovedServers.MarkAsync(_pooler.Host.Pools.All).ConfigureAwait(false);
        _pooler.Host.Pools.ResumeAll();
        _pooler.OldProcess?.Synchronize();
    }

    /// <summary>Hooks such as <c>killall -INT pgbouncer</c> find the process by its name.</summary>
    private void RenameProcess(string name)
    {
        try
        {
            using FileStream file = new("/proc/self/comm", FileMode.Open, FileAccess.Write);
            file.Write(Encoding.ASCII.GetBytes(name));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _pooler.Log.Note($"could not set the process name to {name}: {e.Message}");
        }
    }

    private void Register(PosixSignal signal, Action handler) =>
        _registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                _ = _pooler.Log.WatchAsync(HandleWhenStartedAsync(handler), $"{signal}");
            }));

    private async Task HandleWhenStartedAsync(Action handler)
    {
        if (await _startCompletion.Task.ConfigureAwait(false))
        {
            handler();
            _pooler.OldProcess?.Synchronize();
        }
    }
}
