using Dcp.Server.Hosting;
using Dcp.SystemTests.Support;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>
/// Lets each of dcp's own statements fail, be cut or hang. A client may get an error meanwhile, but never a wrong
/// result. Afterwards, old and new clients are served as if nothing had happened.
/// </summary>
public sealed class OwnFaultTests(ITestOutputHelper output)
{
    private static readonly string[] s_errors =
    [
        SqlState.OutOfMemory,
        SqlState.QueryCanceled,
        SqlState.LockNotAvailable,
        SqlState.SerializationFailure,
    ];

    public static TheoryData<string, int> Sweeps =>
        [.. from scenario in Scenarios.All from count in (int[])[1, 2] select (scenario.Name, count)];

    [Theory]
    [MemberData(nameof(Sweeps))]
    public async Task Faults_in_a_row_leave_no_trace(string name, int faultCount)
    {
        var scenario = Scenarios.All.Single(one => one.Name == name);
        var healthy = await ScenarioRun.PlayAsync(scenario, FaultPlan.None);
        Assert.Equal((0, 0), (healthy.Violations.Length, healthy.Service.Fallbacks));

        List<string> failures = [];
        var (runCount, exemptCount) = (0, 0);
        foreach (var plan in CreatePlans(healthy.OwnStatements.Length, faultCount))
        {
            var (faults, _, violations, service) = await ScenarioRun.PlayAsync(scenario, plan);
            runCount++;
            Assert.NotEmpty(faults);
            if (violations.Length == 0 && service == healthy.Service)
                continue;

            if (faults.Any(scenario.MayMislead) || (violations.Length == 0 && faults.Any(scenario.MayStaySlower)))
                exemptCount++;
            else
                failures.Add(
                    $"statement {plan.First}: {string.Join(", then ", faults)}\n  => "
                        + (violations is [var first, ..] ? first : $"{service}, not {healthy.Service}")
                );
        }

        output.WriteLine($"{runCount} runs, {failures.Count} failed, {exemptCount} exempt");
        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_kind_of_own_statement_occurs_in_a_scenario(bool isCockroach)
    {
        HashSet<string> statements = [];
        foreach (var scenario in Scenarios.All.Where(scenario => scenario.IsCockroach == isCockroach))
            statements.UnionWith((await ScenarioRun.PlayAsync(scenario, FaultPlan.None)).OwnStatements);

        var keys = isCockroach
            ? "flavor=cockroachdb check=off follower_reads=1 locality=region=a node_list=cluster"
            : "max_lag=5s";
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = host=10.0.0.1 check_user=alice target_session_attrs=primary reads=declared {keys}",
                Settings = "auth_type = passthrough\nauth_passthrough_require_tls = 0",
            }
        );
        var registry = world.Pooler.Host.Registry;
        var pool = world.Pools.GetOrCreate(registry.FindOrCreate("app")!, "alice");
        var kinds = new OwnStatements(pool, pool.Database.Config.Dialect, isStandby: false).All;
        Assert.All(kinds, kind =>
            Assert.True(
                statements.Any(sql => sql.Contains(OwnStatementKinds.Fragments[kind.Name], StringComparison.Ordinal)),
                kind.Name
            )
        );
    }

    /// <summary>Plain ./test takes a sample.</summary>
    private static IEnumerable<FaultPlan> CreatePlans(int statementCount, int faultCount) =>
        Enumerable
            .Range(0, statementCount)
            .SelectMany(first =>
                from fault in (ScriptedFault[])
                    [
                        new ScriptedFault.Failure(s_errors[(first + faultCount) % s_errors.Length]),
                        new ScriptedFault.Cut(),
                        new ScriptedFault.Hang(ScenarioRun.HangTime),
                    ]
                select new FaultPlan(fault, first, faultCount)
            )
            .Where((_, i) => i % Effort.Choose(31, 1) == 0);
}
