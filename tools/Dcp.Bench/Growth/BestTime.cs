using System.Diagnostics;
using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Returns the best time of several rounds, in milliseconds. Slower rounds reflect background load.</summary>
internal static class BestTime
{
    private const int Rounds = 3;

    /// <summary>Times one of dcp's own commands from start to exit.</summary>
    /// <exception cref="BenchException">The command failed.</exception>
    internal static async Task<double> OfCommandAsync(BenchProgram program, CancellationToken cancellation)
    {
        var directory = Directory.CreateTempSubdirectory(BenchPrograms.ScratchPrefix).FullName;
        try
        {
            string[] command = [.. program.Unpack(directory, FreePort.Find())];
            return await OfAsync(async () =>
            {
                var (code, _, error) = await ExternalProgram.RunAsync(new(command[0], command[1..]), cancellation);
                if (code != 0)
                    throw new BenchException($"dcp {command[^2]} failed: {error.Trim()}");
            });
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    internal static Task<double> OfAsync(Func<Task> workAsync) => OfAsync(Rounds, () => MeasureAsync(workAsync));

    internal static async Task<double> OfAsync(int rounds, Func<Task<double>> measureAsync)
    {
        var best = double.PositiveInfinity;
        for (var round = 0; round < rounds; round++)
            best = Math.Min(best, await measureAsync());
        return best;
    }

    /// <summary>Times a single round.</summary>
    internal static async Task<double> MeasureAsync(Func<Task> workAsync)
    {
        var began = Stopwatch.GetTimestamp();
        await workAsync();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }
}
