using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

/// <summary>Creates target states and balancing candidates for tests.</summary>
internal static class TestTargets
{
    internal static TargetState Create(
        int index,
        int weight = 1,
        int activeCount = 0,
        TopologyTracker? topology = null,
        CheckKind check = CheckKind.None
    )
    {
        TargetState target = new(
            new TargetEntry
            {
                Name = $"s{index}",
                Target = new Target($"10.0.0.{index + 1}", 5432),
                Weight = weight,
                Check = new CheckConfig { Method = new CheckMethod(check) },
            },
            new IPEndPoint(IPAddress.Parse($"10.0.0.{index + 1}"), 5432),
            TimeProvider.System,
            topology
        );
        for (var i = 0; i < activeCount; i++)
            target.Acquire(0);
        return target;
    }

    internal static Candidate[] Candidates(params int[] weights) =>
        [.. weights.Select((weight, i) => new Candidate(Create(i, weight), weight))];
}
