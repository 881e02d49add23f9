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

        Assert.Equal(300, names.Count(name => problems.Add(Create(ProblemKind.Database, name))));
        Assert.Equal(0, names.Count(name => problems.Add(Create(ProblemKind.Database, name))));
        Assert.Equal(300, problems.GetActiveCount(ProblemKind.Database));
        Assert.Equal(300, names.Count(name => problems.Resolve(ProblemKind.Database, name)));
    }

    [Fact]
    public void Only_the_latest_past_problems_are_kept()
    {
        Problems problems = new(_time);
        for (var i = 0; i < 300; i++)
        {
            problems.Add(Create(ProblemKind.Dns, $"host{i}"));
            problems.Resolve(ProblemKind.Dns, $"host{i}");
            _time.Advance(1);
        }

        Assert.Equal(100, problems.All.Count);
        Assert.Equal("host299", problems.All[0].Subject);
    }

    [Fact]
    public void The_worst_problem_is_listed_first_and_past_ones_last()
    {
        Problems problems = new(_time);
        problems.Set(Create(ProblemKind.Listen, "past", Severity.Critical));
        problems.Resolve(ProblemKind.Listen, "past");
        problems.Set(Create(ProblemKind.Log, "minor"));
        problems.Set(Create(ProblemKind.Database, "cause", Severity.Critical));
        _time.Advance(1);
        problems.Set(Create(ProblemKind.Overload, "symptom", Severity.Critical));

        Assert.Equal(["cause", "symptom", "minor", "past"], problems.All.Select(problem => problem.Subject));
        Assert.Equal(problems.All.Take(3), problems.Current);
    }

    [Fact]
    public void An_updated_state_keeps_its_start_and_counts_once()
    {
        Problems problems = new(_time);
        problems.Set(Create(ProblemKind.Pool, "app"));
        var first = problems.Current.Single();
        _time.Advance(1);

        Assert.False(problems.Set(Create(ProblemKind.Pool, "app", Severity.Critical)));
        Assert.Equal(first with { Severity = Severity.Critical, Count = 1 }, problems.Current.Single());
    }

    [Fact]
    public void The_text_is_one_printable_line_of_sentences() =>
        Assert.Equal(
            "It is down. a\uFFFDb waits. Start it.",
            (Create(ProblemKind.Pool, "app") with { Evidence = " a\nb waits" }).Text
        );

    private static Problem Create(ProblemKind kind, string subject, Severity severity = Severity.Warning) =>
        new(kind, severity, subject) { Summary = "It is down", Remedy = "Start it." };
}
