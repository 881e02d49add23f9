using System.Collections.Concurrent;
using System.Globalization;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// Many more cases of <see cref="StateLeakTests"/>. They begin at <c>DCP_ISOLATION_SEED</c>, and
/// <c>DCP_ISOLATION_COUNT</c> is their number for each vector. <c>DCP_ISOLATION_VECTOR</c> selects vectors by the
/// beginning of their name.
/// </summary>
[Trait("Category", "Slow")]
public sealed class FullLeakTests(PostgresFixture postgres, ITestOutputHelper output)
{
    /// <summary>
    /// Each vector has its own databases, because the objects and setting names of earlier cases slow down later ones.
    /// </summary>
    [Fact]
    public async Task Session_state_reaches_no_other_client_in_many_random_cases()
    {
        var (firstCase, count) = (ReadVariable("DCP_ISOLATION_SEED", 1000), ReadVariable("DCP_ISOLATION_COUNT", 300));
        var prefix = Environment.GetEnvironmentVariable("DCP_ISOLATION_VECTOR") ?? "";
        var vectors = LeakVector.All.Where(vector => vector.Name.StartsWith(prefix, StringComparison.Ordinal));
        Assert.NotEmpty(vectors);
        ConcurrentQueue<string> failures = [];
        ParallelOptions options = new() { MaxDegreeOfParallelism = Math.Min(2 * Environment.ProcessorCount, 8) };
        await Parallel.ForEachAsync(vectors, options, async (vector, _) =>
        {
            var fixture = await IsolationFixture.CreateAsync(postgres, vector);
            await using (fixture)
            {
                var failure = await fixture.RunCasesAsync(vector, firstCase, count);
                output.WriteLine(failure.Length == 0 ? $"{vector}: {count} cases passed" : failure);
                if (failure.Length > 0)
                    failures.Enqueue(failure);
            }

            await fixture.DropDatabasesAsync();
        });

        Assert.True(failures.IsEmpty, string.Join('\n', failures));
    }

    private static int ReadVariable(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
}
