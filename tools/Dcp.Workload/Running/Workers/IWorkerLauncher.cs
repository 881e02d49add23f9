using Dcp.Terminal;

namespace Dcp.Workload.Running.Workers;

internal interface IWorkerLauncher
{
    /// <exception cref="ExternalFailureException">The worker could not be started.</exception>
    IWorkerChannel Start(int index);
}

/// <summary>
/// A channel to a worker, carrying JSON lines in both directions. Disposing it kills the worker if it is still running.
/// </summary>
internal interface IWorkerChannel : IAsyncDisposable
{
    /// <summary>Carries settings and then commands to the worker. Closing it stops the worker.</summary>
    TextWriter Input { get; }

    /// <summary>Carries the worker's reports until it exits.</summary>
    TextReader Output { get; }

    /// <summary>Waits for the worker to exit. Returns null on success, or else a description of the failure.</summary>
    Task<string?> WaitForExitAsync();
}
