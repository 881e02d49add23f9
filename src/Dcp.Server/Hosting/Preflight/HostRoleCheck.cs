using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Hosting;

/// <summary>
/// Advice about entries that send writes to all of their hosts. It is only a note, because the hosts may be proxies, or
/// the entry may be meant for reads.
/// </summary>
internal static class HostRoleCheck
{
    internal static IEnumerable<ConfigProblem> Check(DcpConfig config) =>
        from entry in config.Entries
        where entry is { Targets.Count: > 1, Dialect.HasStandbys: true }
        where entry is { ExplicitSessionAttrs: null, SessionAttrs: SessionAttrs.Any }
        where !IdleStandbys.AppliesTo(entry, config.GetSettings(entry))
        select new ConfigProblem(
            ProblemSeverity.Note,
            entry.At.File,
            entry.At.Line,
            $"database \"{entry.Name}\": writes can reach any of its hosts, and fail on a standby; set "
                + "target_session_attrs=read-write, or target_session_attrs=any if this is intended"
        );
}
