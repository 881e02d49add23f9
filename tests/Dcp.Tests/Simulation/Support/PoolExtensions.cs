using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Simulation;

internal static class PoolExtensions
{
    /// <summary>Closes a pool's servers for a reason of the test's own, which the log then shows.</summary>
    internal static void CloseAll(this Pool pool, string reason) => pool.CloseAll(CloseReason.FromMessage(reason));
}
