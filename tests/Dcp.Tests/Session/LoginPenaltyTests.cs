using System.Net;
using Dcp.Server.Session;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Session;

public sealed class LoginPenaltyTests
{
    private static readonly IPAddress s_attackerAddress = IPAddress.Parse("10.0.0.1");

    private readonly ManualTime _time = new();

    [Fact]
    public void The_delay_doubles_with_each_failure_up_to_a_second()
    {
        LoginPenalty penalty = new(_time);
        double[] delays =
        [
            .. Enumerable.Range(0, 9).Select(_ => penalty.RecordFailure(s_attackerAddress).TotalMilliseconds),
        ];

        Assert.Equal([0, 20, 40, 80, 160, 320, 640, 1000, 1000], delays);
    }

    [Fact]
    public void Each_address_has_its_own_penalty()
    {
        LoginPenalty penalty = new(_time);
        for (var i = 0; i < 5; i++)
            penalty.RecordFailure(s_attackerAddress);

        Assert.Equal(TimeSpan.Zero, penalty.RecordFailure(IPAddress.Parse("10.0.0.2")));
    }

    [Fact]
    public void The_penalty_expires_after_a_minute_without_failures()
    {
        LoginPenalty penalty = new(_time);
        for (var i = 0; i < 5; i++)
            penalty.RecordFailure(s_attackerAddress);
        _time.Advance(60);

        Assert.Equal(TimeSpan.Zero, penalty.RecordFailure(s_attackerAddress));
    }
}
