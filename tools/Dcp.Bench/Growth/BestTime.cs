using System.Diagnostics;
using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Returns the best time of several rounds, in milliseconds. Slower rounds reflect background load.</summary>
internal static class BestTime
{
    private const int Rounds = 3;

    /// <summary>Times one of dcp's own commands from start to exit.</summary>
    /// <exception cref="BenchException">The command failed.</exception>
    internal static async Task<double> MeasureCommandAsync(BenchProgram program, CancellationToken cancellation)
    {
        var directory = Directory.CreateTempSubdirectory(BenchProcesses.ScratchPrefix).FullName;
        try
        {
            string[] command = [.. program.WriteFiles(directory, FreePort.Find())];
            return await MeasureBestAsync(async () =>
            {
                var (exitCode, _, error) = await ExternalProgram.RunAsync(new(command[0], command[1..]), cancellation);
                if (exitCode != 0)
                    throw new BenchException($"dcp {command[^2]} failed: {error.Trim()}");
            });
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    internal static Task<double> MeasureBestAsync(Func<Task> workAsync) =>
        MeasureBestAsync(Rounds, () => MeasureOnceAsync(workAsync));

    internal static async Task<double> MeasureBestAsync(int rounds, Func<Task<double>> measureAsync)
    {
        var best = double.PositiveInfinity;
        for (var round = 0; round < rounds; round++)
            best = Math.Min(best, await measureAsync());
        return best;
    }

    /// <summary>Times a single round.</summary>
    internal static async Task<double> MeasureOnceAsync(Func<Task> workAsync)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await workAsync();
        return Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
    }
}
