using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

public sealed class RoleProbeTests
{
    private static readonly KeyValuePair<string, string>[] s_primaryLogin =
    [
        new(TargetRole.HotStandbyParameter, "off"),
        new(TargetRole.DefaultReadOnlyParameter, "off"),
    ];

    private static readonly HostReply s_rejection = HostReply.FromError("rejected", isTransient: false);

    [Fact]
    public async Task A_serializable_role_finds_the_standby_that_was_reported_as_a_primary()
    {
        Dictionary<string, HostReply> replies = new()
        {
            [TargetRole.WrapForStandby(TargetRole.RoleSql)] = new(["true", "off"]),
            [TargetRole.WrapForStandby(HostInfo.StandbyTimelineSql)] = new(["00000002", "7"]),
        };
        RoleProbe probe = new(sql => Task.FromResult(replies.GetValueOrDefault(sql, s_rejection)));

        Assert.Equal(new HostInfo(new(InRecovery: true, ReadOnly: false), 2, "7"), await RunAsync(probe));
        Assert.False(probe.IsTimelineDenied);
    }

    [Fact]
    public async Task A_primary_that_rejects_every_query_is_not_asked_again()
    {
        RoleProbe probe = new(_ => Task.FromResult(s_rejection));

        Assert.Equal(new HostInfo(new(InRecovery: false, ReadOnly: false)), await RunAsync(probe));
        Assert.True(probe.IsTimelineDenied);
    }

    private static Task<HostInfo?> RunAsync(RoleProbe probe) =>
        probe.RunAsync(s_primaryLogin, queryRole: true, queryTimeline: true, queryStandbyTimeline: true);
}
