using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Targets;

/// <summary>Treatment of a host's servers after a change of this or another host.</summary>
public sealed class DrainDecisionTests
{
    private static readonly HostInfo s_primary = new(new TargetRole(InRecovery: false, ReadOnly: false), 4, "1");
    private static readonly HostInfo s_standby = new(new TargetRole(InRecovery: true, ReadOnly: false));

    private readonly TopologyTracker _known = new();
    private readonly TargetState _a;
    private readonly TargetState _b;

    public DrainDecisionTests() =>
        (_a, _b) = (TestTargets.Create(0, known: _known, check: CheckKind.Tcp), TestTargets.Create(1, known: _known));

    [Theory]
    [InlineData(SessionAttrs.ReadWrite, true)]
    [InlineData(SessionAttrs.Primary, true)]
    [InlineData(SessionAttrs.Any, false)]
    [InlineData(SessionAttrs.PreferStandby, false)]
    public void A_primary_that_fails_its_checks_keeps_its_servers_while_no_other_host_will_do(
        SessionAttrs attrs,
        bool isKept
    )
    {
        Learn(attrs, s_primary, s_standby);
        Fail(_a);

        Assert.Equal(isKept ? DrainAction.Suspect : DrainAction.Drain, Decide(_a, attrs).Action);
    }

    [Theory]
    [InlineData(SessionAttrs.ReadWrite)]
    [InlineData(SessionAttrs.PreferStandby)]
    [InlineData(SessionAttrs.Standby)]
    public void The_servers_of_a_superseded_primary_are_closed(SessionAttrs attrs)
    {
        Learn(attrs, s_primary, s_standby);
        _known.Update(_b, s_primary with { Timeline = 5 });

        Assert.Equal(new DrainDecision(DrainAction.Abort, CloseReason.HostReplaced), Decide(_a, attrs));
    }

    [Fact]
    public void The_only_host_keeps_its_servers_when_its_check_fails_and_loses_them_for_maintenance()
    {
        Learn(SessionAttrs.Any, s_primary, s_standby);
        Fail(_a);
        Assert.Equal(DrainAction.Suspect, DrainDecision.Decide(_a, [_a], SessionAttrs.Any).Action);
        _a.Admin = AdminState.Maint;
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(_a, [_a], SessionAttrs.Any).Action);
    }

    [Fact]
    public void HTTP_checks_decide_which_host_gets_writes_while_any_host_answers()
    {
        var (one, other) = (TestTargets.Create(0, check: CheckKind.Http), TestTargets.Create(1, check: CheckKind.Http));
        Fail(one);
        Fail(other);
        Assert.Equal(DrainAction.Suspect, DrainDecision.Decide(one, [one, other], SessionAttrs.ReadWrite).Action);
        other.Health!.Observe(CheckResult.Fail("L7STS", "503 Service Unavailable"));
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(one, [one, other], SessionAttrs.ReadWrite).Action);
    }

    [Fact]
    public void A_draining_host_is_only_left_if_another_is_available()
    {
        _a.IsShuttingDown = true;
        Assert.Equal(DrainAction.Drain, Decide(_a, SessionAttrs.Any).Action);
        Assert.Equal(DrainAction.Keep, DrainDecision.Decide(_a, [_a], SessionAttrs.Any).Action);
        _a.Admin = AdminState.Drain;
        Assert.Equal(DrainAction.Drain, DrainDecision.Decide(_a, [_a], SessionAttrs.Any).Action);
    }

    [Fact]
    public void Prefer_standby_leaves_a_primary_for_a_host_that_may_be_a_standby()
    {
        _known.Update(_a, s_primary);
        Assert.Equal(DrainAction.Drain, Decide(_a, SessionAttrs.PreferStandby).Action);
        _known.Update(_b, s_primary);
        Assert.Equal(DrainAction.Keep, Decide(_a, SessionAttrs.PreferStandby).Action);
    }

    private DrainDecision Decide(TargetState target, SessionAttrs attrs) =>
        DrainDecision.Decide(target, [_a, _b], attrs);

    private void Learn(SessionAttrs attrs, HostInfo first, HostInfo second)
    {
        _known.Configure(attrs, [_a, _b]);
        _known.Update(_a, first);
        _known.Update(_b, second);
    }

    private static void Fail(TargetState target)
    {
        while (target.IsHealthy)
            target.Health!.Observe(CheckResult.Fail("L4TOUT"));
    }
}
