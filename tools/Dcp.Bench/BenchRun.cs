namespace Dcp.Bench;

/// <summary>Records the test conditions of a running benchmark and schedules its rounds.</summary>
/// <param name="progress">Receives a progress message after each step.</param>
/// <param name="cancellation">Canceled when the user interrupts the benchmark.</param>
internal sealed class BenchRun(TimeProvider time, Action<string> progress, CancellationToken cancellation)
{
    internal DateTimeOffset Started { get; } = time.GetUtcNow();

    internal BenchMachine Machine { get; } = BenchMachine.Read();

    internal TimeProvider Time => time;

    internal CancellationToken Cancellation => cancellation;

    internal void ReportProgress(string line) => progress(line);

    /// <summary>
    /// Measures all targets in each round. The order rotates between rounds, so that background load affects all
    /// targets equally.
    /// </summary>
    /// <param name="title">Prefix of the progress messages.</param>
    /// <param name="measureAsync">Receives the round number. Returns null if there is no result.</param>
    /// <param name="hasWarmUpRound">
    /// Adds a round 0, which opens connections and fills caches. Its results are discarded.
    /// </param>
    /// <returns>Each target's samples, in round order.</returns>
    internal async Task<IReadOnlyList<TSample>[]> CompareAsync<TTarget, TSample>(
        string title,
        IReadOnlyList<TTarget> targets,
        int rounds,
        Func<TTarget, int, Task<TSample?>> measureAsync,
        bool hasWarmUpRound = true
    )
        where TSample : class
    {
        List<TSample>[] samples = [.. targets.Select(_ => new List<TSample>())];
        for (var round = hasWarmUpRound ? 0 : 1; round <= rounds; round++)
        {
            for (var i = 0; i < targets.Count; i++)
            {
                var index = (round + i) % targets.Count;
                if (await measureAsync(targets[index], round) is not { } sample)
                    continue;
                progress($"{title}, {(round == 0 ? "warm-up" : $"round {round}/{rounds}")}: {targets[index]} {sample}");
                if (round > 0)
                    samples[index].Add(sample);
            }
        }

        return samples;
    }
}
