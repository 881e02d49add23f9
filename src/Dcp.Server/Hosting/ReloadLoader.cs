using System.Diagnostics.CodeAnalysis;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Reads the configuration of a reload or a SET within the free memory. One thread at a time.</summary>
internal static class ReloadLoader
{
    /// <summary>Additions up to this size fit even while clients have filled their share of the heap.</summary>
    private const long MinFreeBytes = 1 << 20;

    /// <summary>The configuration is null exactly when a problem is an error.</summary>
    internal static (DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) Load(
        ConfigSource source,
        DcpConfig running,
        MemoryBudget memory
    ) =>
        TryRead(running, memory, available => ConfigLoader.Load(source, available), out var loaded, out var error)
            ? loaded
            : (null, [new ConfigProblem(ProblemSeverity.Error, source.Name, 0, error)]);

    /// <summary>Applies a SET, which may name another file. The configuration is null if nothing changes.</summary>
    internal static (SetResult Result, DcpConfig? Config, IReadOnlyList<ConfigProblem> Problems) Set(
        string name,
        string value,
        DcpConfig running,
        MemoryBudget memory
    )
    {
        var result = SettingsTable.Set(running.Pooler, name, value);
        if (result.Outcome != SettingOutcome.Changed)
            return (result, null, []);

        ProblemList problems = new();
        return TryRead(running, memory, Read, out var config, out var error)
            ? (result, config, problems.ToList())
            : (new SetResult(SettingOutcome.BadValue, running.Pooler, error), null, []);

        DcpConfig Read(ConfigMemory available) =>
            ConfigLoader.WithSettings(running, result.Settings, problems, available);
    }

    /// <summary>False if the additions of <paramref name="read"/> do not fit.</summary>
    private static bool TryRead<T>(
        DcpConfig running,
        MemoryBudget memory,
        Func<ConfigMemory, T> read,
        [MaybeNullWhen(false)] out T result,
        [NotNullWhen(false)] out string? error
    )
    {
        // The last reload's additions are measured only at the next full collection.
        var usedBytes = Math.Max(memory.UsedBytes, memory.ChargedBytes + running.Size.Kept + running.Size.Rebuilt);

        // Above that limit, dcp would have the new configuration, but refuse its clients.
        var freeBytes = Math.Max(MinFreeBytes, memory.GetLimit(MemoryUse.NewClient) - usedBytes);
        try
        {
            (result, error) = (read(new ConfigMemory(running, freeBytes)), null);
            return true;
        }
        catch (Exception exception) when (exception is ConfigTooLargeException or OutOfMemoryException)
        {
            result = default;
            error =
                $"the new entries, users and rules need more than the {freeBytes >> 20} MB that are free for them, with "
                + $"{usedBytes >> 20} MB of the heap's {memory.Limit >> 20} MB in use; raise the memory limit, and restart dcp";
            return false;
        }
    }
}
