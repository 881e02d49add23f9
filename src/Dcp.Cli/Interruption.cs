using System.Runtime.InteropServices;

namespace Dcp.Cli;

/// <summary>
/// Turns the first SIGINT, SIGTERM or SIGHUP into a cancellation, so that a verb can end its work and print its
/// results. A second one ends the program at once, except within <see cref="DuplicateWindow"/>: <c>timeout</c> signals
/// its child and then the whole process group. SIGHUP never does, because a closed terminal sends it twice, once from
/// the shell and once from the kernel.
/// </summary>
internal sealed class Interruption : IDisposable
{
    /// <summary>Shorter than the time that a person needs to press Ctrl-C again.</summary>
    internal static readonly TimeSpan DuplicateWindow = TimeSpan.FromMilliseconds(150);

    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _cancellationSource = new();
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Lock _lock = new();
    private int _signalNumber;
    private long _signaledAt;

    internal Interruption(TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, c => OnSignal(c, 2)),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, c => OnSignal(c, 15)),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, c => OnSignal(c, 1)),
        ];
    }

    internal CancellationToken Token => _cancellationSource.Token;

    internal bool IsInterrupted => _cancellationSource.IsCancellationRequested;

    /// <summary>The exit code that shells expect after a signal: 128 plus its number.</summary>
    internal int ExitCode => 128 + Volatile.Read(ref _signalNumber);

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _cancellationSource.Dispose();
    }

    /// <summary>Handles a signal. Any thread; <c>Cancel</c> of the context keeps the program running.</summary>
    internal void OnSignal(PosixSignalContext context, int signal)
    {
        lock (_lock)
        {
            if (_signalNumber != 0)
            {
                context.Cancel =
                    context.Signal == PosixSignal.SIGHUP || _time.GetElapsedTime(_signaledAt) < DuplicateWindow;
                return;
            }

            (_signalNumber, _signaledAt) = (signal, _time.GetTimestamp());
            context.Cancel = true;
        }

        _cancellationSource.Cancel();
    }
}
