using System.Globalization;
using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>The rules for access to the console.</summary>
internal static class ConsoleAccess
{
    private const uint RootUserId = 0;

    private static readonly uint s_ownUserId = ProcessOwner.UserId;

    /// <summary>
    /// The client may run every command. It is named in admin_users, or connects through the Unix socket as dcp's own
    /// user or as root.
    /// </summary>
    internal static bool IsAdmin(ClientSession session) =>
        session.Host.Settings.AdminUsers.Contains(session.UserName) || IsProcessOwner(session);

    /// <summary>The client has read-only access. It is named in stats_users, or auth_type is any.</summary>
    internal static bool IsStatsUser(ClientSession session) =>
        session.Host.Settings.StatsUsers.Contains(session.UserName) || session.Host.Settings.AuthType == AuthType.Any;

    /// <summary>
    /// Reserves the client's slot in the console. Administrators are accepted whatever the limits are.
    /// </summary>
    internal static StepOutcome AcquireSlot(ClientSession session)
    {
        var registry = session.Host.Registry;
        var settings = registry.Config.GetSettings(null, session.UserName);
        return ClientSlot.Acquire(session, registry.ConsoleClientLimit, settings, isExempt: IsAdmin(session));
    }

    /// <summary>
    /// The client is user <c>pgbouncer</c> on the Unix socket, and its operating system user is dcp's own or root, who
    /// could become that user. It needs no password.
    /// </summary>
    internal static bool IsProcessOwner(ClientSession session) =>
        session.UserName == DcpConfig.ConsoleDatabase
        && session.Connection.PeerUserId is { } userId
        && (userId == s_ownUserId || userId == RootUserId);
}

/// <summary>The operating system user that this process runs as.</summary>
internal static class ProcessOwner
{
    /// <summary>
    /// The effective user id, from <c>/proc/self/status</c> (Uid: real, effective, saved, file system).
    /// </summary>
    internal static uint UserId { get; } = ReadEffectiveUserId();

    private static uint ReadEffectiveUserId()
    {
        var line = File.ReadLines("/proc/self/status").First(text => text.StartsWith("Uid:", StringComparison.Ordinal));
        return uint.Parse(line.Split('\t')[2], CultureInfo.InvariantCulture);
    }
}
