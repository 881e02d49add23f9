using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>Recognizes Pacemaker's monitor, which logs in every second and would fill the log.</summary>
internal static class ClusterMonitorLogin
{
    internal const string ApplicationName = "dcp monitor";

    /// <summary>Only root and dcp's own account can use the name, so other clients cannot hide behind it.</summary>
    internal static bool Matches(ClientSession session) =>
        session.DatabaseName == DcpConfig.ConsoleDatabase
        && ConsoleAccess.IsProcessOwner(session)
        && session.Identity.HasApplicationPrefix(ApplicationName);
}
