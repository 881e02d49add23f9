using Dcp.Net;

namespace Dcp.Tests.Net;

/// <summary>The verdict, with a model of Linux's retransmissions. DeadHostTests has the real kernel.</summary>
public sealed class PeerWatchTests
{
    private const double MaxPause = 120;

    public static TheoryData<double, double> Limits =>
        new()
        {
            { 90, 0.5 },
            { 60, 0.5 },
            { 60, 0.8 },
            { 10, 0.8 },
        };

    [Theory]
    [MemberData(nameof(Limits))]
    public void A_silent_peer_is_dead_within_twice_the_timeout(double timeout, double share)
    {
        foreach (var firstPause in GetFirstPauses())
            Assert.InRange(
                FindDeath(timeout, share, firstPause, MaxPause, outage: double.MaxValue) ?? 0,
                timeout,
                (2 * timeout) + firstPause
            );
    }

    /// <summary>Each "host unreachable" undoes one step of the back-off, so the pauses stop growing.</summary>
    [Theory]
    [InlineData(0.2)]
    [InlineData(6.5)]
    [InlineData(26)]
    public void A_peer_whose_packets_cause_ICMP_errors_is_dead_after_the_timeout(double maxPause) =>
        Assert.InRange(FindDeath(90, 0.5, firstPause: 0.2, maxPause, outage: double.MaxValue) ?? 0, 90, 96);

    [Theory]
    [MemberData(nameof(Limits))]
    public void A_tolerated_outage_ends_no_peer_at_any_distance(double timeout, double share)
    {
        foreach (var firstPause in GetFirstPauses())
        foreach (var maxPause in (double[])[1, 6.5, 26, MaxPause])
            Assert.Null(FindDeath(timeout, share, firstPause, maxPause, outage: (timeout * share) - (timeout / 30)));
    }

    [Theory]
    [InlineData(0, 2, true, false)]
    [InlineData(0, 3, true, true)]
    [InlineData(0, 3, false, false)]
    [InlineData(3, 0, true, true)]
    public void A_peer_is_dead_only_after_three_tries_to_deliver_output(
        int retransmits,
        int probes,
        bool hasOutput,
        bool isDead
    )
    {
        PeerWatch watch = new();
        Assert.False(Check(ref watch, 0, Status(1, 0, silence: 120)));

        var status = Status(retransmits, probes, silence: 240) with { HasOutput = hasOutput };
        Assert.False(Check(ref watch, 120, status));
        Assert.Equal(isDead, Check(ref watch, 123, status));
    }

    [Fact]
    public void A_peer_that_answers_retransmissions_without_accepting_them_is_alive()
    {
        PeerWatch watch = new();
        for (var time = 0; time < 900; time += 3)
            Assert.False(Check(ref watch, time, Status(1 + (time / 120), 0, silence: time % 120)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Packets_of_a_peer_with_an_open_window_count_only_if_they_acknowledge_output(int progress, bool isDead)
    {
        PeerWatch watch = new();
        var verdict = false;
        for (var time = 0; time <= 90; time += 3)
        {
            var status = Status(1 + (time / 20), 0, silence: 0) with
            {
                IsPeerWindowOpen = true,
                BytesAcked = progress * time,
            };
            verdict |= Check(ref watch, time, status);
        }

        Assert.Equal(isDead, verdict);
    }

    private static IEnumerable<double> GetFirstPauses() => Enumerable.Range(20, 80).Select(i => i / 100.0);

    private static bool Check(ref PeerWatch watch, double time, TcpStatus status) =>
        watch.IsDead(status, TimeSpan.FromSeconds(time), TimeSpan.FromSeconds(90), toleratedShare: 0.5);

    private static TcpStatus Status(int retransmits, int probes, double silence) =>
        new(
            retransmits,
            probes,
            default,
            TimeSpan.FromSeconds(silence),
            default,
            HasOutput: true,
            BytesAcked: 0,
            IsPeerWindowOpen: false
        );

    /// <summary>
    /// The seconds from sending to the verdict; null if a retransmission has arrived first. The peer had been idle for
    /// an hour, so its last acknowledgment is much older than the outage.
    /// </summary>
    private static double? FindDeath(double timeout, double share, double firstPause, double maxPause, double outage)
    {
        PeerWatch watch = new();
        var (tries, pause, nextTryAt) = (0, firstPause, firstPause);
        for (var time = 0.0; time < 900; time += timeout / 30)
        {
            for (; nextTryAt <= time; nextTryAt += pause = Math.Min(2 * pause, maxPause), tries++)
            {
                if (nextTryAt >= outage)
                    return null;
            }

            var status = Status(tries, 0, silence: 3600 + time);
            if (watch.IsDead(status, TimeSpan.FromSeconds(time), TimeSpan.FromSeconds(timeout), share))
                return time;
        }

        return double.MaxValue;
    }
}
