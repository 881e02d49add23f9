namespace Dcp.Tests.Fuzzing;

/// <summary>
/// An input that has parts. A separator divides them, because a length would be wrong after every insertion.
/// </summary>
public static class FuzzInput
{
    /// <summary>Enough for a quadratic cost to take seconds, and for a recursion to fill its stack.</summary>
    private const int RepeatedLength = 64 * 1024;

    public static ReadOnlySpan<byte> Separator => [0xFA, 0xCE];

    internal static byte[] Join(params IEnumerable<byte[]> parts) =>
        [.. parts.SelectMany((part, index) => index == 0 ? part : [.. Separator, .. part])];

    internal static List<byte[]> Split(ReadOnlySpan<byte> input)
    {
        List<byte[]> parts = [];
        foreach (var range in input.Split(Separator))
            parts.Add(input[range].ToArray());
        return parts;
    }

    /// <summary>Adds copies of a few seeds, in which some bytes are marked for <see cref="RepeatMiddle"/>.</summary>
    internal static IEnumerable<byte[]> AddRepetitions(IEnumerable<byte[]> seeds)
    {
        const int seedsPerCopy = 25;
        Random random = new(1);
        foreach (var seed in seeds)
        {
            yield return seed;
            if (random.Next(seedsPerCopy) > 0)
                continue;
            var start = random.Next(1, seed.Length);
            var end = Math.Min(seed.Length, start + random.Next(1, 12));
            yield return Join(seed[..start], seed[start..end], seed[end..]);
        }
    }

    /// <summary>
    /// Repeats the middle of an input that has three parts. Fuzzers prefer short inputs, which show neither deep
    /// recursion nor a cost that grows faster than the text.
    /// </summary>
    internal static byte[] RepeatMiddle(byte[] input) =>
        Split(input) is [var first, { Length: > 0 } middle, var last]
            ?
            [
                .. first,
                .. Enumerable.Repeat(middle, 1 + (RepeatedLength / middle.Length)).SelectMany(bytes => bytes),
                .. last,
            ]
            : input;
}
