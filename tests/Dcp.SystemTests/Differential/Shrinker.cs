namespace Dcp.SystemTests.Differential;

/// <summary>Reduces a sequence to the steps, messages and statements that its difference needs.</summary>
internal static class Shrinker
{
    /// <param name="run">Runs a sequence on a pool without history, and returns its difference, if any.</param>
    internal static async Task<Difference> ShrinkAsync(
        Sequence sequence,
        Difference smallestDifference,
        Func<Sequence, Task<Difference?>> run
    )
    {
        for (var chunkSize = Math.Max(1, sequence.Steps.Length / 2); chunkSize >= 1; chunkSize /= 2)
            await RemoveChunksAsync(chunkSize);

        for (var position = 0; position < sequence.Steps.Length; position++)
        {
            while (await TrySimplerAsync(position)) { }
        }

        await RemoveChunksAsync(1);
        return smallestDifference;

        async Task RemoveChunksAsync(int chunkSize)
        {
            for (var end = sequence.Steps.Length; end > 0; end -= chunkSize)
                await TryStepsAsync([.. sequence.Steps[..Math.Max(0, end - chunkSize)], .. sequence.Steps[end..]]);
        }

        async Task<bool> TrySimplerAsync(int position)
        {
            foreach (var simpler in sequence.Steps[position].Simplifications)
            {
                if (await TryStepsAsync([.. sequence.Steps[..position], simpler, .. sequence.Steps[(position + 1)..]]))
                    return true;
            }

            return false;
        }

        async Task<bool> TryStepsAsync(Step[] steps)
        {
            var candidate = sequence with { Steps = steps };
            if (await run(candidate) is not { } difference)
                return false;

            (sequence, smallestDifference) = (candidate, difference);
            return true;
        }
    }

    internal static IEnumerable<T[]> WithoutOne<T>(T[] items) =>
        Enumerable.Range(0, items.Length).Select(position => (T[])[.. items[..position], .. items[(position + 1)..]]);

    internal static IEnumerable<T[]> WithOneSimplified<T>(T[] items, Func<T, IEnumerable<T>> simplify) =>
        from position in Enumerable.Range(0, items.Length)
        from item in simplify(items[position])
        select (T[])[.. items[..position], item, .. items[(position + 1)..]];
}
