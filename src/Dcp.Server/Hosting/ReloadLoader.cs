using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Reads the configuration of a reload within the free memory. One thread at a time.</summary>
internal static class ReloadLoader
{
    /// <summary>Additions up to this size fit even while clients have filled their share of the heap.</summary>
    private const long MinFreeBytes = 1 << 20;

    /// <summary>The configuration is null exactly when a problem is an error.</summary>
    internal static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) Load(
        ConfigSource source,
        DcpConfig running,
        MemoryBudget memory
    )
    {
        // The last reload's additions are measured only at the next full collection.
        var usedBytes = Math.Max(memory.UsedBytes, memory.ChargedBytes + running.Size.Kept + running.Size.Rebuilt);

        // Above that limit, dcp would have the new configuration, but refuse its clients.
        var freeBytes = Math.Max(MinFreeBytes, memory.GetLimit(MemoryUse.NewClient) - usedBytes);
        try
        {
            return ConfigLoader.Load(source, new ConfigMemory(running, freeBytes));
        }
        catch (Exception exception) when (exception is ConfigTooLargeException or OutOfMemoryException)
        {
            var text =
                $"the new entries, users and rules need more than the {freeBytes >> 20} MB that are free for them, with "
                + $"{usedBytes >> 20} MB of the heap's {memory.Limit >> 20} MB in use; raise the memory limit, and restart dcp";
            return (null, [new ConfigProblem(ProblemSeverity.Error, source.Name, 0, text)]);
        }
    }
}
