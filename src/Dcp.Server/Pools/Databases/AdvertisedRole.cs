using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides whether new clients are told that they are on a standby. This needs no server. The last login's response may
/// be outdated, because hosts may have been promoted or demoted since.
/// </summary>
internal static class AdvertisedRole
{
    /// <summary>Null if the hosts have not reported their role, or have different roles.</summary>
    internal static bool? IsStandby(Database database)
    {
        var requiredRole = database.Config.SessionAttrs;
        // Clients get only servers with this role, and wait for one if necessary.
        if (requiredRole is SessionAttrs.ReadWrite or SessionAttrs.Primary or SessionAttrs.Standby)
            return requiredRole == SessionAttrs.Standby;
        var targets = database.Targets?.States ?? [];
        var (knownCount, standbyCount) = CountRoles(targets, onlyAvailable: true) is { KnownCount: > 0 } availableCounts
            ? availableCounts
            : CountRoles(targets, onlyAvailable: false);
        if (knownCount > 0 && (standbyCount == 0 || standbyCount == knownCount))
            return standbyCount > 0;
        return standbyCount > 0 && requiredRole == SessionAttrs.PreferStandby ? true : null;
    }

    /// <summary>Counts the hosts whose role is known, and the standbys among them.</summary>
    private static (int KnownCount, int StandbyCount) CountRoles(IReadOnlyList<TargetState> targets, bool onlyAvailable)
    {
        var (knownCount, standbyCount) = (0, 0);
        for (var i = 0; i < targets.Count; i++)
        {
            if (targets[i].Role is { } role && (!onlyAvailable || targets[i].IsAvailable))
                (knownCount, standbyCount) = (knownCount + 1, standbyCount + (role.InRecovery ? 1 : 0));
        }

        return (knownCount, standbyCount);
    }
}
