using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

/// <summary>Members and candidates for tests.</summary>
internal static class TestTargets
{
    internal static TargetState Create(
        int index,
        int weight = 1,
        int active = 0,
        TopologyTracker? known = null,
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
            known
        );
        for (var i = 0; i < active; i++)
            target.Acquire(0);
        return target;
    }

    internal static Candidate[] Candidates(params int[] weights) =>
        [.. weights.Select((weight, i) => new Candidate(Create(i, weight), weight))];
}
