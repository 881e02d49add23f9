using System.Text.Json;
using System.Text.RegularExpressions;
using Dcp.Server.Telemetry;
using Dcp.Server.Web.Dashboard;
using Dcp.Server.Web.Exporters;

namespace Dcp.Tests.Simulation;

/// <summary>An operator's view of a world's problems. The user alice must be in admin_users.</summary>
internal static partial class WorldProblems
{
    /// <summary>
    /// Checks that the console, the dashboard's JSON and the metrics list just these problems, and returns the first.
    /// </summary>
    /// <param name="expected">Each one's severity, kind and subject, separated by spaces.</param>
    internal static Problem AssertProblems(this World world, params string[] expected)
    {
        Assert.Equal(expected, ReadConsole(world));
        var clock = world.Network.Reactors[0].Clock;
        using var status = JsonDocument.Parse(
            new StatusWriter(world.Pooler, new(world.Pooler, needsLogin: true), clock).Write()
        );
        Assert.Equal(
            expected,
            status
                .RootElement.GetProperty("diagnoses")
                .EnumerateArray()
                .Select(row => $"{row.GetProperty("severity")} {row.GetProperty("kind")} {row.GetProperty("subject")}")
        );

        var metrics = MetricsCollector.Collect(world.Pooler, clock);
        Assert.Equal(expected.Length, Sum("dcp.problem.active"));
        Assert.Equal(
            expected,
            from point in metrics.Single(family => family.Name == "dcp.problem.subject").Points
            select $"{point.Labels[1].Value} {point.Labels[0].Value} {point.Labels[2].Value}"
        );
        Assert.Equal(
            expected.Count(line => !line.StartsWith("info ", StringComparison.Ordinal)),
            Sum("dcp.problem.count")
        );
        return world.Pooler.Log.Problems.Current[0];

        double Sum(string name) => metrics.Single(family => family.Name == name).Points.Sum(point => point.Value);
    }

    internal static void AssertNoProblems(this World world) => Assert.Empty(ReadConsole(world));

    /// <summary>Runs the console command of a remedy, as it is printed.</summary>
    internal static void Follow(this World world, Problem problem) =>
        world.Administer(CommandRegex().Match(problem.Remedy).Value);

    internal static SimResponse Administer(this World world, string command)
    {
        var admin = world.Login("alice", "pgbouncer");
        var response = admin.Execute(command);
        Assert.Null(response.Error);
        admin.Terminate();
        world.Run();
        return response;
    }

    private static IEnumerable<string> ReadConsole(World world) =>
        from row in world.Administer("SHOW PROBLEMS").Rows.Chunk(10)
        where row[3] == ""
        select $"{row[6]} {row[0]} {row[1]}";

    [GeneratedRegex(@"(?<=[Rr]un )[A-Z]{3}.*?(?=[.,]( |$))|KILL_CLIENT \d+")]
    private static partial Regex CommandRegex();
}
