using System.Diagnostics;

namespace Dcp.Workload.Database;

/// <summary>Runs a <c>cockroach</c> command to completion, with a timeout.</summary>
/// <param name="Path">Path of the executable.</param>
internal sealed record CockroachProgram(string Path)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(60);

    /// <returns>The program's standard output.</returns>
    /// <exception cref="DatabaseUnavailableException">
    /// The command could not be started, timed out, or failed. The message includes its error output.
    /// </exception>
    public async Task<string> RunAsync(
        string directory,
        IReadOnlyList<string> arguments,
        CancellationToken cancellation
    )
    {
        var (exitCode, output, error) = await TryRunAsync(directory, arguments, cancellation);
        return exitCode == 0
            ? output
            : throw new DatabaseUnavailableException($"{Path} {arguments[0]} failed: {error.Trim()}");
    }

    /// <summary>Like <see cref="RunAsync"/>, but returns a nonzero exit code instead of throwing.</summary>
    public async Task<(int ExitCode, string Output, string Error)> TryRunAsync(
        string directory,
        IReadOnlyList<string> arguments,
        CancellationToken cancellation
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(CommandTimeout);
        try
        {
            return await ExternalProgram.RunAsync(
                new ProcessStartInfo(Path, arguments) { WorkingDirectory = directory },
                timeout.Token
            );
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new DatabaseUnavailableException(
                $"{Path} {arguments[0]} did not finish within {CommandTimeout.TotalSeconds:0} s."
            );
        }
    }
}
