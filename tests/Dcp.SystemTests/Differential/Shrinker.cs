namespace Dcp.SystemTests.Differential;

/// <summary>Reduces a sequence to the steps, messages and statements that its difference needs.</summary>
internal static class Shrinker
{
    /// <param name="run">Runs a sequence on a pool without history, and returns its difference, if any.</param>
    internal static async Task<Difference> ShrinkAsync(
        Sequence sequence,
        Difference found,
        Func<Sequence, Task<Difference?>> run
    )
    {
        for (var size = Math.Max(1, sequence.Steps.Length / 2); size >= 1; size /= 2)
            await RemoveAsync(size);

        for (var at = 0; at < sequence.Steps.Length; at++)
        {
            while (await TrySimplerAsync(at)) { }
        }

        await RemoveAsync(1);
        return found;

        async Task RemoveAsync(int size)
        {
            for (var end = sequence.Steps.Length; end > 0; end -= size)
                await TryAsync([.. sequence.Steps[..Math.Max(0, end - size)], .. sequence.Steps[end..]]);
        }

        async Task<bool> TrySimplerAsync(int at)
        {
            foreach (var simpler in sequence.Steps[at].Simpler)
            {
                if (await TryAsync([.. sequence.Steps[..at], simpler, .. sequence.Steps[(at + 1)..]]))
                    return true;
            }

            return false;
        }

        async Task<bool> TryAsync(Step[] steps)
        {
            var candidate = sequence with { Steps = steps };
            if (await run(candidate) is not { } difference)
                return false;

            (sequence, found) = (candidate, difference);
            return true;
        }
    }

    internal static IEnumerable<T[]> WithoutOne<T>(T[] items) =>
        Enumerable.Range(0, items.Length).Select(at => (T[])[.. items[..at], .. items[(at + 1)..]]);

    internal static IEnumerable<T[]> WithOneSimpler<T>(T[] items, Func<T, IEnumerable<T>> simpler) =>
        from at in Enumerable.Range(0, items.Length)
        from item in simpler(items[at])
        select (T[])[.. items[..at], item, .. items[(at + 1)..]];
}
