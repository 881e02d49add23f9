namespace Dcp.Server.Targets;

/// <summary>
/// Finds out the role and timeline of a database's host, on the session of a health check or of a pool's new server.
/// Values that the host has reported at the login are queried again only if they are in doubt.
/// </summary>
/// <param name="runQuery">Runs a query, and returns the cells of its first row.</param>
internal sealed class RoleProbe(Func<string, Task<HostReply>> runQuery)
{
    /// <summary>The login's report is in doubt, so the session does not know that it may be on a standby.</summary>
    private bool _wrapsForStandby;

    /// <summary>The host refuses to report its timeline. It counts as healthy, and need not be asked again.</summary>
    internal bool IsTimelineDenied { get; private set; }

    /// <summary>The reason why a query has failed that may succeed later; null if none has.</summary>
    internal string? TransientError { get; private set; }

    internal static RoleProbe For(CheckSession session) =>
        new(async query =>
        {
            var (rows, failure) = await session.QueryAsync(query);
            return failure is null
                ? new HostReply(rows is [var cells, ..] ? cells : null)
                : HostReply.FromError(failure.Info, isTransient: !failure.IsRefusal);
        });

    /// <summary>The information about the host; null if it did not report its role.</summary>
    /// <param name="loginParameters">The parameters that the host reported at the login.</param>
    /// <param name="queryRole">Query the role of an older server, which does not report it.</param>
    /// <param name="queryTimeline">Query a primary's timeline, because another host may be a newer primary.</param>
    /// <param name="queryStandbyTimeline">See <see cref="TargetState.HasKnownTimeline"/>.</param>
    internal async Task<HostInfo?> RunAsync(
        IEnumerable<KeyValuePair<string, string>> loginParameters,
        bool queryRole,
        bool queryTimeline,
        bool queryStandbyTimeline
    )
    {
        var knownRole = TargetRole.FromParameters(loginParameters) ?? (queryRole ? await QueryRoleAsync() : null);
        if (knownRole is not { } role)
            return null;
        // Read-only transactions may be this user's default, so they do not prove that the host is read-only.
        if (
            role.ReadOnly
            && await QueryAsync(TargetRole.ReadOnlySourceSql) is { Cells: [{ } source, ..] }
            && TargetRole.IsUserLevelSource(source)
        )
            role = role with { ReadOnly = false };
        if (TransientError is not null)
            return null;
        return await AddTimelineAsync(role, queryTimeline, queryStandbyTimeline);
    }

    private async Task<HostInfo?> AddTimelineAsync(TargetRole role, bool queryTimeline, bool queryStandbyTimeline)
    {
        if (!(role.InRecovery ? queryStandbyTimeline : queryTimeline))
            return new HostInfo(role) { IsRoleOnly = true };
        var reply = await QueryAsync(role.InRecovery ? HostInfo.StandbyTimelineSql : HostInfo.TimelineSql);
        if (reply.IsRejected && !role.InRecovery)
        {
            // A standby rejects that query too, and a pooler in front of it may report the role of an earlier login.
            _wrapsForStandby = true;
            var current = await QueryRoleAsync();
            if (TransientError is not null)
                return null;
            if (current is { InRecovery: true })
                return await AddTimelineAsync(role with { InRecovery = true }, queryTimeline, queryStandbyTimeline);
            IsTimelineDenied = true;
        }

        return reply.Cells is [var walFile, var systemId, ..]
            ? HostInfo.Parse(role, walFile, systemId)
            : new HostInfo(role) { IsRoleOnly = reply is { Cells: null, IsRejected: false } };
    }

    private async Task<TargetRole?> QueryRoleAsync() =>
        await QueryAsync(TargetRole.RoleSql) is { Cells: [{ } inRecovery, { } readOnly, ..] }
            ? TargetRole.Parse(inRecovery, readOnly)
            : null;

    private async Task<HostReply> QueryAsync(string sql)
    {
        var reply = await runQuery(_wrapsForStandby ? TargetRole.WrapForStandby(sql) : sql);
        TransientError ??= reply.TransientError;
        return reply;
    }
}

/// <summary>The response to one query.</summary>
/// <param name="Cells">Null if there is no row.</param>
/// <param name="IsRejected">The host has returned an error that it would give again.</param>
internal readonly record struct HostReply(
    IReadOnlyList<string?>? Cells,
    bool IsRejected = false,
    string? TransientError = null
)
{
    internal static HostReply FromError(string message, bool isTransient) =>
        new(null, IsRejected: !isTransient, isTransient ? message : null);
}
