using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

/// <summary>Choice of the primary from the hosts' reports.</summary>
public sealed class TopologyTests
{
    private static readonly TargetRole s_primary = new(InRecovery: false, ReadOnly: false);
    private static readonly TargetRole s_standby = new(InRecovery: true, ReadOnly: false);

    private readonly TopologyTracker _known = new();
    private readonly TargetState _a;
    private readonly TargetState _b;

    public TopologyTests()
    {
        (_a, _b) = (TestTargets.Create(0, known: _known), TestTargets.Create(1, known: _known));
        _known.Configure(SessionAttrs.ReadWrite, [_a, _b]);
    }

    [Fact]
    public void The_primary_on_the_lower_timeline_is_down_until_it_is_a_standby()
    {
        _known.Update(_a, new HostInfo(s_primary, 4, "1"));
        _known.Update(_b, new HostInfo(s_standby));
        Assert.True(_a.IsUp && _b.IsUp);

        _known.Update(_b, new HostInfo(s_primary, 5, "1"));
        Assert.Same(_b, _a.Successor);
        Assert.Null(_b.Successor);
        Assert.False(_a.IsUp);

        // The old primary resumes, and reports the same as before.
        _known.Update(_a, new HostInfo(s_primary, 4, "1"));
        Assert.False(_a.IsAvailable);
        _known.Update(_a, new HostInfo(s_standby));
        Assert.True(_a.IsUp);
    }

    [Fact]
    public void A_reported_timeline_is_kept_when_a_later_response_has_none()
    {
        _known.Update(_a, new HostInfo(s_primary, 4, "1"));
        Assert.False(_known.Update(_a, new HostInfo(s_primary)));
        _known.Update(_b, new HostInfo(s_primary, 5, "1"));

        Assert.Same(_b, _a.Successor);
    }

    [Fact]
    public void Without_timelines_a_promotion_that_was_seen_decides()
    {
        _known.Update(_a, new HostInfo(s_primary));
        _known.Update(_b, new HostInfo(s_standby));
        _known.Update(_b, new HostInfo(s_primary));

        Assert.Same(_b, _a.Successor);
    }

    [Theory]
    [InlineData(4, 4, "1", "1")]
    [InlineData(4, 5, "1", "2")]
    [InlineData(0, 0, null, null)]
    public void Hosts_that_all_take_writes_stay_in_use(uint first, uint second, string? one, string? other)
    {
        _known.Update(_a, new HostInfo(s_primary, first, one));
        _known.Update(_b, new HostInfo(s_primary, second, other));

        Assert.True(_a.IsUp && _b.IsUp);
    }

    [Fact]
    public void Any_host_will_do_where_none_has_to_be_a_primary()
    {
        _known.Configure(SessionAttrs.Any, [_a, _b]);
        _known.Update(_a, new HostInfo(s_primary, 4, "1"));
        _known.Update(_b, new HostInfo(s_primary, 5, "1"));

        Assert.True(_a.IsUp && _b.IsUp);
    }

    [Fact]
    public void The_newest_of_three_primaries_has_taken_the_place_of_both_others()
    {
        var c = TestTargets.Create(2, known: _known);
        _known.Update(c, new HostInfo(s_primary, 6, "1"));
        _known.Update(_a, new HostInfo(s_primary, 4, "1"));
        _known.Update(_b, new HostInfo(s_primary, 5, "1"));

        Assert.Same(c, _a.Successor);
        Assert.Same(c, _b.Successor);
        _known.Configure(SessionAttrs.ReadWrite, [_a, _b]);
        Assert.Same(_b, _a.Successor);
    }
}
