using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config;

/// <summary>The estimated memory of a configuration, in bytes.</summary>
/// <param name="Kept">Databases and users, which the next configuration shares if they are unchanged.</param>
/// <param name="Rebuilt">The files' text, their lines and the HBA rules, which each load builds again.</param>
internal readonly record struct ConfigSize(long Kept, long Rebuilt);

/// <summary>The additions of a configuration need more memory than is free.</summary>
#pragma warning disable CA1032, CA1064 // Only ConfigMemory throws it, and it never leaves this assembly.
internal sealed class ConfigTooLargeException : Exception;
#pragma warning restore CA1032, CA1064

/// <summary>
/// Adds up a configuration's memory while it is read, and ends the reading before the heap is full. Only additions to
/// the running configuration count against the free memory, so that a removal or a small change always fits. The share
/// of the heap that clients may not fill has room for the rest. Used once, by one thread.
/// </summary>
internal sealed class ConfigMemory(DcpConfig? running = null, long freeBytes = long.MaxValue)
{
    /// <summary>The hosts, limits and caches of a database, before it has a pool.</summary>
    internal const int BytesPerDatabase = 13 * 1024;

    internal const int BytesPerUser = 1024;

    private const int BytesPerLine = 1024;

    private long _newKeptBytes;

    /// <summary>The configuration in use, whose unchanged parts are shared; null at the start.</summary>
    internal DcpConfig? Running => running;

    internal ConfigSize Size { get; private set; }

    internal void AddLine(IniEntry entry)
    {
        AddRebuilt(BytesPerLine);
        if (entry.Section == Sections.Databases && !WildcardEntry.IsWildcard(entry.Name))
            AddKept(BytesPerDatabase, isNew: running?.Databases.ContainsKey(entry.Name) != true);
    }

    internal void AddUser(bool isNew) => AddKept(BytesPerUser, isNew);

    internal void AddRebuilt(long bytes)
    {
        Size = Size with { Rebuilt = Size.Rebuilt + bytes };
        ThrowIfTooLarge();
    }

    private void AddKept(long bytes, bool isNew)
    {
        Size = Size with { Kept = Size.Kept + bytes };
        _newKeptBytes += isNew ? bytes : 0;
        ThrowIfTooLarge();
    }

    private void ThrowIfTooLarge()
    {
        if (_newKeptBytes + Math.Max(0, Size.Rebuilt - (running?.Size.Rebuilt ?? 0)) > freeBytes)
            throw new ConfigTooLargeException();
    }
}
