using System.Runtime.InteropServices;
using Dcp.Server.Admin;

namespace Dcp.Server.Hosting;

/// <summary>
/// Handles PgBouncer's signals: HUP reloads, TERM waits for clients, INT for servers, a second one and QUIT end at
/// once, USR1 and USR2 pause and resume. Create this before clients can connect, so that no signal ends the process
/// while it has clients. Signals before <see cref="Begin"/> are handled then.
/// </summary>
internal sealed class Signals : IDisposable
{
    // Linux's numbers. PosixSignal accepts a number if it has no name for a signal.
    private const PosixSignal Usr1 = (PosixSignal)10;
    private const PosixSignal Usr2 = (PosixSignal)12;

    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly TaskCompletionSource<bool> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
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
            End("SIGTERM", "waiting for all clients disconnect", ShutdownMode.WaitForClients)
        );
        Register(PosixSignal.SIGINT, () =>
            End("SIGINT", "waiting for all servers connections to be released", ShutdownMode.WaitForServers)
        );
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
                pooler.Host.Pools.ResumeAll();
            }
            else
            {
                pooler.Log.Note("got SIGUSR2, but not paused/suspended");
            }
        });

        void End(string signal, string description, ShutdownMode mode)
        {
            pooler.Log.Note(
                pooler.IsShuttingDown
                    ? $"got {signal} while shutting down, fast exit"
                    : $"got {signal}, shutting down, {description}"
            );
            pooler.Shutdown(mode);
        }
    }

    /// <summary>Begins to handle signals, because the pooler has started.</summary>
    internal void Begin() => _started.TrySetResult(true);

    public void Dispose()
    {
        _started.TrySetResult(false);
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private void Register(PosixSignal signal, Action handler) =>
        _registrations.Add(PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                _ = _pooler.Log.WatchAsync(HandleWhenStartedAsync(handler), $"{signal}");
            }));

    private async Task HandleWhenStartedAsync(Action handler)
    {
        if (await _started.Task.ConfigureAwait(false))
            handler();
    }
}
