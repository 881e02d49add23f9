using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Tests.Simulation;

/// <summary>The verdict on a client's host, from what the kernel knows. DeadHostTests has the real kernel.</summary>
public sealed class ClientLivenessTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData(true, 60, 10, 3, 90)]
    [InlineData(true, 5, 1, 3, 60)]
    [InlineData(false, 60, 10, 3, null)]
    [InlineData(true, 0, 10, 3, null)]
    [InlineData(true, 60, 0, 3, null)]
    [InlineData(true, 60, 10, 0, null)]
    public void The_timeout_needs_all_keepalive_settings(bool isOn, int idle, int interval, int count, int? seconds)
    {
        var settings = PoolerSettings.Default with
        {
            TcpKeepAlive = isOn,
            TcpKeepIdle = TimeSpan.FromSeconds(idle),
            TcpKeepIntvl = TimeSpan.FromSeconds(interval),
            TcpKeepCnt = count,
        };

        Assert.Equal(seconds, ClientLiveness.GetTimeout(settings)?.TotalSeconds);
    }

    [Theory]
    [InlineData(89, 0)]
    [InlineData(90, 0)]
    [InlineData(90, 59)]
    public void A_host_that_acknowledges_nothing_is_dead_after_the_timeout(int silence, int idleTime) =>
        Assert.Equal(silence >= 90, ClientLiveness.IsDead(Retransmit(silence, idleTime, firstPause: 0.2), s_timeout));

    /// <summary>The host seems dead until it answers the first retransmission after the outage.</summary>
    [Fact]
    public void No_outage_of_20_seconds_looks_like_death()
    {
        for (var firstPause = 0.2; firstPause < 1; firstPause += 0.01)
        {
            var answeredAt = firstPause;
            while (answeredAt < 20)
                answeredAt += answeredAt + firstPause;
            for (var time = 0.0; time < answeredAt; time += 0.1)
                Assert.False(ClientLiveness.IsDead(Retransmit(time, idleTime: 89, firstPause), s_timeout));
        }
    }

    [Theory]
    [InlineData(0, 119, true, false)]
    [InlineData(2, 359, true, false)]
    [InlineData(3, 360, true, true)]
    [InlineData(3, 89, true, false)]
    [InlineData(3, 360, false, false)]
    public void A_host_that_does_not_read_is_alive_while_it_answers_probes(
        int probes,
        int silence,
        bool hasOutput,
        bool isDead
    )
    {
        var hour = TimeSpan.FromHours(1);
        TcpStatus status = new(Retransmits: 0, probes, hour, TimeSpan.FromSeconds(silence), hour, hasOutput);

        Assert.Equal(isDead, ClientLiveness.IsDead(status, s_timeout));
    }

    [Fact]
    public void A_host_that_answers_retransmissions_without_accepting_them_is_alive()
    {
        var pause = TimeSpan.FromSeconds(119);

        Assert.False(ClientLiveness.IsDead(new(Retransmits: 10, Probes: 0, pause, pause, pause, true), s_timeout));
    }

    /// <summary>The status this many seconds after data was sent to a silent host. Each pause doubles.</summary>
    /// <param name="idleTime">The age of the last acknowledgment when the data was first sent.</param>
    private static TcpStatus Retransmit(double time, double idleTime, double firstPause)
    {
        var count = (int)Math.Log2((time / firstPause) + 1);
        var silence = TimeSpan.FromSeconds(time + idleTime);
        var sinceSend = TimeSpan.FromSeconds(time - (firstPause * (Math.Pow(2, count) - 1)));
        return new TcpStatus(count, Probes: 0, silence, silence, sinceSend, HasOutput: true);
    }
}
