using System.Net;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

public sealed class RoundTripTests
{
    /// <summary>The letters stand for handshake, negotiation, startup, response and inherited.</summary>
    [Theory]
    [InlineData("a direct route", "h80 n82 s85 r81", 81, 81)]
    [InlineData("checks by TCP or HTTP", "h80", 80, 80)]
    [InlineData("load", "h1 s3 r1 h1 n400 s900 r700 h1 s900 r700", 1, 1)]
    [InlineData("a full backlog", "h1 s3 r1 h1001 h1001 h3001", 1, 1)]
    [InlineData("one late handshake", "h1 s3 r1 h200", 1, 1)]
    [InlineData("a stall in dcp", "h1 s3 r1 h200 h200 r1", 1, 1)]
    [InlineData("slow logins", "h1 s500 r1", 1, 1)]
    [InlineData("a move away", "h1 s3 r1 h150 s153 r151 h150", 150, 150)]
    [InlineData("a move back", "h150 s153 r151 h1 s3 r1", 1, 1)]
    [InlineData("a proxy, at first", "h0 n160", 0, 160)]
    [InlineData("a proxy that ends TLS", "h0 n0 n2 s160 r80", 80, 80)]
    [InlineData("an online restart", "i80 h0 n0", 80, 80)]
    [InlineData("a slow query on an inherited server", "i1 r400", 1, 1)]
    [InlineData("an online restart after a move behind a proxy", "i1 h0 s160 r80", 80, 80)]
    public void The_value_follows_distance_and_ignores_load(string scene, string samples, int value, int allowance)
    {
        RoundTrip roundTrip = new();
        Assert.Null(roundTrip.Value);
        foreach (var sample in samples.Split(' '))
        {
            Action<TimeSpan> record = sample[0] switch
            {
                'h' => roundTrip.RecordHandshake,
                'n' => roundTrip.RecordNegotiation,
                's' => roundTrip.RecordStartup,
                'r' => roundTrip.RecordResponse,
                _ => roundTrip.Inherit,
            };
            record(TimeSpan.FromMilliseconds(int.Parse(sample.AsSpan(1), provider: null)));
        }

        Assert.Equal(
            (scene, value, allowance),
            (scene, roundTrip.Value!.Value.Milliseconds, roundTrip.Allowance.Milliseconds)
        );
    }

    [Fact]
    public void Targets_at_one_address_share_their_round_trip()
    {
        RoundTrips all = new();
        var first = all.Get(IPEndPoint.Parse("10.0.0.1:5432"));
        Assert.NotSame(first, all.Get(IPEndPoint.Parse("10.0.0.1:5433")));
        Assert.Same(first, all.Get(IPEndPoint.Parse("10.0.0.1:5432")));
    }
}
