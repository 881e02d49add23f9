using Dcp.SystemTests.Bench;
using Dcp.SystemTests.Cluster;
using Dcp.SystemTests.Cockroach;
using Dcp.SystemTests.Demo;
using Dcp.SystemTests.Differential;
using Dcp.SystemTests.Docs;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.LoadBalancing;
using Dcp.SystemTests.Pooler;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Takeover;
using Dcp.SystemTests.Web;
using Dcp.SystemTests.Wire;
using Dcp.SystemTests.Workload;
using Dcp.SystemTests.Workload.Train;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(SlowestFirstOrderer))]

namespace Dcp.SystemTests.Support;

/// <summary>
/// Begins with the classes that take a quarter of a minute or more, so that none of them is left alone at the end.
/// Those that mostly wait and those that use the cores take turns. The others keep the order of xUnit.
/// </summary>
public sealed class SlowestFirstOrderer : ITestCollectionOrderer
{
    private static readonly Type[] s_slowestClasses =
    [
        typeof(FullLeakTests),
        typeof(Runbook.YearOfOperationTests),
        typeof(IsolationFixture),
        typeof(LabTests),
        typeof(DifferentialTests),
        typeof(JoinAndLeaveTests),
        typeof(ReportPageTests),
        typeof(TrainTests),
        typeof(TimeoutTests),
        typeof(WorkloadRunTests),
        typeof(SlowTargetTests),
        typeof(BenchTests),
        typeof(WireReplayTests),
        typeof(CheckScriptTests),
        typeof(WebPageTests),
        typeof(ScratchCockroachTests),
        typeof(RollingRestartTests),
        typeof(DemoTests),
        typeof(SampleRunTests),
        typeof(ReadRoutingDifferentialTests),
        typeof(RejectedClientTests),
        typeof(NodeDiscoveryTests),
        typeof(ScratchPostgresTests),
        typeof(ProcessGroupTests),
        typeof(RowSecurityTests),
        typeof(OneBadHostTests),
        typeof(InstructionTests),
        typeof(ReadRoutingTests),
        typeof(TakeoverTests),
        typeof(SessionAttrsTests),
        typeof(ImportTests),
    ];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(
        IReadOnlyCollection<TTestCollection> testCollections
    )
        where TTestCollection : ITestCollection => [.. testCollections.OrderBy(GetRank)];

    private static int GetRank<TTestCollection>(TTestCollection collection)
        where TTestCollection : ITestCollection
    {
        var rank = Array.FindIndex(s_slowestClasses, type =>
            collection.TestCollectionDisplayName == type.Name
            || collection.TestCollectionDisplayName.Contains($"{type.FullName} ", StringComparison.Ordinal)
        );
        return rank < 0 ? s_slowestClasses.Length : rank;
    }
}
