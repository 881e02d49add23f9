using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Runbook;

/// <summary>
/// Compares each kind of client's share of the answers with its share at the previous check. It counts answers and not
/// seconds, so a slow machine only makes it take longer.
/// </summary>
internal sealed class ServiceShares(IReadOnlyList<TokenWriter> writers)
{
    private const int AnswerCount = 200;

    /// <summary>A step may need a moment to settle, but must not wait for the end of an old process.</summary>
    private const int MaxAttempts = 4;

    private const double MinRatio = 0.45;

    /// <summary>Some kinds get only a few of the answers.</summary>
    private const double Margin = 3.0 / AnswerCount;

    private Dictionary<WriterKind, double> _previous = [];

    /// <summary>Makes the next check the first one, after a step that is meant to change the service.</summary>
    internal void Reset() => _previous = [];

    /// <summary>Returns the shares as text.</summary>
    internal async Task<string> CheckAsync(string step)
    {
        for (var attempt = 1; ; attempt++)
        {
            var shares = await MeasureAsync();
            if (_previous.All(before => shares[before.Key] + Margin >= MinRatio * before.Value))
                return Format(_previous = shares);
            Assert.True(
                attempt < MaxAttempts,
                $"{step}: the shares were {Format(_previous)}, and are {Format(shares)}"
            );
        }
    }

    private static string Format(Dictionary<WriterKind, double> shares) =>
        string.Join(", ", shares.Select(share => $"{share.Key} {100 * share.Value:0} %"));

    private async Task<Dictionary<WriterKind, double>> MeasureAsync()
    {
        var before = Count();
        var after = await Eventually.MatchAsync(
            () => Task.FromResult(Count()),
            counts => counts.Values.Sum() >= before.Values.Sum() + AnswerCount
        );
        double total = after.Values.Sum() - before.Values.Sum();
        return after.ToDictionary(pair => pair.Key, pair => (pair.Value - before[pair.Key]) / total);
    }

    private Dictionary<WriterKind, int> Count() =>
        writers.AggregateBy(writer => writer.Kind, 0, (sum, writer) => sum + writer.Acknowledged.Count).ToDictionary();
}
