using Dcp.Server.Telemetry;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Telemetry;

public sealed class ProblemsTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Each_of_many_active_problems_is_added_once_and_resolved_once()
    {
        Problems problems = new(_time);
        string[] names = [.. Enumerable.Range(0, 300).Select(i => $"db{i}")];

        Assert.Equal(300, names.Count(name => problems.Add(ProblemKind.Database, name, "away")));
        Assert.Equal(0, names.Count(name => problems.Add(ProblemKind.Database, name, "away")));
        Assert.Equal(300, problems.GetActiveCount(ProblemKind.Database));
        Assert.Equal(300, names.Count(name => problems.Resolve(ProblemKind.Database, name)));
    }

    [Fact]
    public void Only_the_latest_past_problems_are_kept()
    {
        Problems problems = new(_time);
        for (var i = 0; i < 300; i++)
        {
            problems.Add(ProblemKind.Dns, $"host{i}", "unknown");
            problems.Resolve(ProblemKind.Dns, $"host{i}");
            _time.Advance(1);
        }

        Assert.Equal(100, problems.All.Count);
        Assert.Equal("host299", problems.All[0].Subject);
    }
}
