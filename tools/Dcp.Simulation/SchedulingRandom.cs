namespace Dcp.Simulation;

/// <summary>
/// Makes a run's choices: randomly with a seed, otherwise always the first option. Not thread-safe. It keeps a running
/// hash of the events, so that two runs can be compared.
/// </summary>
internal sealed class SchedulingRandom(int? seed, int? splitSeed = null)
{
    private readonly Random? _random = seed is { } value ? new Random(value) : null;
    private readonly Random? _splitRandom = splitSeed is { } value ? new Random(value) : null;

    internal bool IsShuffled => _random is not null;

    internal ulong EventHash { get; private set; } = 14695981039346656037;

    /// <summary>A number below <paramref name="count"/>; 0 without a seed.</summary>
    internal int Pick(int count) => _random is null || count < 2 ? 0 : _random.Next(count);

    internal bool FlipCoin() => _random is not null && _random.Next(2) == 0;

    /// <summary>The number of bytes to transfer in one step: often all, sometimes just a few or one.</summary>
    internal int NextSendSize(int length) => NextSize(_random, length);

    /// <summary>As <see cref="NextSendSize"/>, but an ordered run may split too.</summary>
    internal int NextReceiveSize(int length, bool maySplit) =>
        NextSize(_random ?? (maySplit ? _splitRandom : null), length);

    /// <summary>The number of bytes in transit that survive a reset: all, or any smaller number.</summary>
    internal int BytesKeptOnReset() => FlipCoin() ? Pick(16 * 1024) : int.MaxValue;

    internal void RecordEvent(int eventKind, int detail) =>
        EventHash = (((EventHash ^ (uint)eventKind) * 1099511628211) ^ (uint)detail) * 1099511628211;

    private static int NextSize(Random? random, int length)
    {
        if (random is null || length < 2)
            return length;
        return random.Next(8) switch
        {
            < 4 => length,
            < 6 => random.Next(1, length + 1),
            6 => Math.Min(length, random.Next(1, 12)),
            _ => 1,
        };
    }
}
