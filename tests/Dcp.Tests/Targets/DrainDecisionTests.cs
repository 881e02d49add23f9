using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Targets;

/// <summary>Treatment of a host's servers after a change of this or another host.</summary>
public sealed class DrainDecisionTests
{
    private static readonly HostInfo s_primary = new(new TargetRole(InRecovery: false, ReadOnly: false), 4, "1");
    private static readonly HostInfo s_standby = new(new TargetRole(InRecovery: true, ReadOnly: false));

    private readonly TopologyTracker _topology = new();
    private readonly TargetState _hostA;
    private readonly TargetState _hostB;

    public DrainDecisionTests() =>
        (_hostA, _hostB) = (
            TestTargets.Create(0, topology: _topology, check: CheckKind.Tcp),
            TestTargets.Create(1, topology: _topology)
        );

    [Theory]
    [InlineData(SessionAttrs.ReadWrite, true)]
    [InlineData(SessionAttrs.Primary, true)]
    [InlineData(SessionAttrs.Any, false)]
    [InlineData(SessionAttrs.PreferStandby, false)]
    public void A_primary_that_fails_its_checks_keeps_its_servers_while_no_other_host_qualifies(
        SessionAttrs attrs,
        bool isKept
    )
    {
        SetRoles(attrs, s_primary, s_standby);
        FailUntilDown(_hostA);

        Assert.Equal(isKept ? DrainAction.Suspect : DrainAction.Drain, Decide(_hostA, attrs).Action);
    }

    [Theory]
    [InlineData(SessionAttrs.ReadWrite)]
    [InlineData(SessionAttrs.PreferStandby)]
    [InlineData(SessionAttrs.Standby)]
    public void The_servers_of_a_superseded_primary_are_closed(SessionAttrs attrs)
    {
        SetRoles(attrs, s_primary, s_standby);
        _topology.Update(_hostB, s_primary with { Timeline = 5 });

        Assert.Equal(new DrainDecision(DrainAction.Abort, CloseReason.HostReplaced), Decide(_hostA, attrs));
    }

    [Fact]
    public void The_only_host_keeps_its_servers_when_its_check_fails_and_loses_them_for_maintenance()
    {
        SetRoles(SessionAttrs.Any, s_primary, s_standby);
        FailUntilDown(_hostA);
        Assert.Equal(DrainAction.Suspect, DrainDecision.Decide(_hostA, [_hostA], SessionAttrs.Any).Action);
        _hostA.AdminState = AdminState.Maint;
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(_hostA, [_hostA], SessionAttrs.Any).Action);
    }

    [Fact]
    public void HTTP_checks_decide_which_host_gets_writes_while_any_host_answers()
    {
        var (one, other) = (TestTargets.Create(0, check: CheckKind.Http), TestTargets.Create(1, check: CheckKind.Http));
        FailUntilDown(one);
        FailUntilDown(other);
        Assert.Equal(DrainAction.Suspect, DrainDecision.Decide(one, [one, other], SessionAttrs.ReadWrite).Action);
        other.Health!.Observe(CheckResult.Fail("L7STS", "503 Service Unavailable"));
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(one, [one, other], SessionAttrs.ReadWrite).Action);
    }

    [Fact]
    public void A_host_that_shuts_down_is_drained_only_if_another_is_available()
    {
        _hostA.IsShuttingDown = true;
        Assert.Equal(DrainAction.Drain, Decide(_hostA, SessionAttrs.Any).Action);
        Assert.Equal(DrainAction.Keep, DrainDecision.Decide(_hostA, [_hostA], SessionAttrs.Any).Action);
        _hostA.AdminState = AdminState.Drain;
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(_hostA, [_hostA], SessionAttrs.Any).Action);
    }

    [Fact]
    public void Prefer_standby_drains_a_primary_while_another_host_may_be_a_standby()
    {
        _topology.Update(_hostA, s_primary);
        Assert.Equal(DrainAction.Drain, Decide(_hostA, SessionAttrs.PreferStandby).Action);
        _topology.Update(_hostB, s_primary);
        Assert.Equal(DrainAction.Keep, Decide(_hostA, SessionAttrs.PreferStandby).Action);
    }

    private DrainDecision Decide(TargetState target, SessionAttrs attrs) =>
        DrainDecision.Decide(target, [_hostA, _hostB], attrs);

    private void SetRoles(SessionAttrs attrs, HostInfo hostAInfo, HostInfo hostBInfo)
    {
        _topology.Configure(attrs, [_hostA, _hostB]);
        _topology.Update(_hostA, hostAInfo);
        _topology.Update(_hostB, hostBInfo);
    }

    private static void FailUntilDown(TargetState target)
    {
        while (target.IsHealthy)
            target.Health!.Observe(CheckResult.Fail("L4TOUT"));
    }
}
