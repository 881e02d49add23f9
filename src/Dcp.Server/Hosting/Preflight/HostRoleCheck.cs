using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Hosting;

/// <summary>
/// Advice about entries that name several hosts but no role, so that standbys get either writes or no connections. It
/// is only a note, because the hosts may be proxies, or the entry may be meant for reads.
/// </summary>
internal static class HostRoleCheck
{
    internal static IEnumerable<ConfigProblem> Check(DcpConfig config) =>
        from entry in config.Entries
        where entry is { Targets.Count: > 1, Dialect.HasStandbys: true }
        where entry is { ExplicitSessionAttrs: null, SessionAttrs: SessionAttrs.Any }
        let advice = IdleStandbys.AppliesTo(entry, config.GetSettings(entry))
            ? "standbys among its hosts get no connections while a primary is reachable; set "
                + "target_session_attrs=read-write if this is intended, or target_session_attrs=any to use them"
            : "writes can reach any of its hosts, and fail on a standby; set "
                + "target_session_attrs=read-write, or target_session_attrs=any if this is intended"
        select new ConfigProblem(
            ProblemSeverity.Note,
            entry.At.File,
            entry.At.Line,
            $"database \"{entry.Name}\": {advice}"
        );
}
