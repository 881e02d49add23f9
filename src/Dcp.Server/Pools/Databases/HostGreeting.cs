using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides whether new clients are told that they are on a standby. This needs no server. The last login's answer may
/// be outdated, because hosts may have been promoted or demoted since.
/// </summary>
internal static class HostGreeting
{
    /// <summary>Null if the hosts have not reported their role, or have different roles.</summary>
    internal static bool? IsOfStandby(Database database)
    {
        var attrs = database.Config.SessionAttrs;
        // Clients get only servers with this role, and wait for one if necessary.
        if (attrs is SessionAttrs.ReadWrite or SessionAttrs.Primary or SessionAttrs.Standby)
            return attrs == SessionAttrs.Standby;
        var members = database.Targets?.Members ?? [];
        var (known, standbys) = Count(members, onlyOpen: true) is { Known: > 0 } open
            ? open
            : Count(members, onlyOpen: false);
        if (known > 0 && (standbys == 0 || standbys == known))
            return standbys > 0;
        return standbys > 0 && attrs == SessionAttrs.PreferStandby ? true : null;
    }

    /// <summary>Counts the hosts whose role is known, and the standbys among them.</summary>
    private static (int Known, int Standbys) Count(IReadOnlyList<Member> members, bool onlyOpen)
    {
        var (known, standbys) = (0, 0);
        for (var i = 0; i < members.Count; i++)
        {
            if (members[i].Role is { } role && (!onlyOpen || members[i].IsOpen))
                (known, standbys) = (known + 1, standbys + (role.InRecovery ? 1 : 0));
        }

        return (known, standbys);
    }
}
