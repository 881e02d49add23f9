using System.Globalization;
using System.Text.Json;
using CsCheck;
using Dcp.Workload.Workloads.Train;

namespace Dcp.Tests.Workload.Train;

public sealed class TrainEventGeneratorTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Every_event_s_fields_are_within_their_ranges() =>
        Gen.Int.Seeded().Sample(seed => Generate(seed, 3).ForEach(CheckRanges));

    [Fact]
    public void The_same_seed_makes_the_same_events() =>
        Gen.Int.Seeded().Sample(seed => Assert.Equal(Generate(seed, 3), Generate(seed, 3)), iter: 20);

    [Fact]
    public void Flags_are_set_with_their_expected_probabilities() =>
        Gen
            .Int.Seeded()
            .Sample(
                seed =>
                {
                    List<JsonElement> payloads = [.. Generate(seed, 2_000).Select(e => JsonElement.Parse(e.Payload))];

                    // Five standard deviations of 2,000 draws are below 6 %.
                    Assert.InRange(
                        GetTrueShare(payloads, p =>
                            p.GetProperty("metrics").GetProperty("flags").GetProperty("onTrack")
                        ),
                        0.74,
                        0.86
                    );
                    Assert.InRange(
                        GetTrueShare(payloads, p =>
                            p.GetProperty("metrics").GetProperty("flags").GetProperty("fleeted")
                        ),
                        0.14,
                        0.26
                    );
                    Assert.InRange(
                        GetTrueShare(payloads, p => p.GetProperty("train").GetProperty("withinLimits")),
                        0.44,
                        0.56
                    );
                },
                iter: 10
            );

    [Fact]
    public void Every_type_occurs() =>
        Assert.Equal(TrainEvent.Types.Order(), Generate(1, 500).Select(e => e.EventType).Distinct().Order());

    private static void CheckRanges(TrainEvent trainEvent)
    {
        var payload = JsonElement.Parse(trainEvent.Payload);
        Assert.Equal(
            ["eventType", "authorityId", "deviceKey", "state", "createdAt", "route", "metrics", "train", "meta"],
            payload.EnumerateObject().Select(p => p.Name)
        );
        Assert.Contains(trainEvent.EventType, TrainEvent.Types);
        Assert.Equal(trainEvent.EventType, payload.GetProperty("eventType").GetString());
        Assert.Equal(trainEvent.AuthorityId, payload.GetProperty("authorityId").GetGuid());
        Assert.Equal(4, trainEvent.AuthorityId.Version);
        Assert.NotEqual(trainEvent.AuthorityId, payload.GetProperty("deviceKey").GetGuid());
        Assert.Equal("NEW", payload.GetProperty("state").GetString());
        Assert.Equal(trainEvent.CreatedAt, payload.GetProperty("createdAt").GetDateTime());
        Assert.Equal((DateTimeKind.Utc, 0), (trainEvent.CreatedAt.Kind, trainEvent.CreatedAt.Nanosecond));
        Assert.InRange(
            Now.UtcDateTime - trainEvent.CreatedAt,
            TimeSpan.Zero,
            TimeSpan.FromDays(21) + TimeSpan.FromMilliseconds(1)
        );

        CheckRoute(payload.GetProperty("route"));
        var metrics = payload.GetProperty("metrics");
        Assert.Equal(4, metrics.GetProperty("circuitIds").GetArrayLength());
        Assert.All(metrics.GetProperty("circuitIds").EnumerateArray(), c => Assert.InRange(c.GetInt32(), 7000, 7999));
        Assert.InRange(metrics.GetProperty("confidence").GetDouble(), 0.5, 1.0);

        var train = payload.GetProperty("train");
        Assert.Equal(trainEvent.TrainId, train.GetProperty("trainId").GetString());
        Assert.Matches("^RR-[1-9][0-9]?-[0-9]{5}-[0-9]{8}$", trainEvent.TrainId);
        var day = DateTime.ParseExact(trainEvent.TrainId[^8..], "yyyyMMdd", CultureInfo.InvariantCulture);
        Assert.InRange((Now.UtcDateTime.Date - day).TotalDays, 0, 30);
        Assert.Matches("^[NSEW]BOUND$", train.GetProperty("direction").GetString());
        Assert.Equal(
            ["userId", "logicalPos", "sourceSystem"],
            payload.GetProperty("meta").EnumerateObject().Select(p => p.Name)
        );
    }

    private static void CheckRoute(JsonElement route)
    {
        Assert.Equal(3, route.GetProperty("segments").GetArrayLength());
        Assert.All(route.GetProperty("segments").EnumerateArray(), s =>
        {
            Assert.InRange(s.GetProperty("id").GetInt32(), 1000, 1499);
            Assert.Matches("^[NSEW]BOUND$", s.GetProperty("direction").GetString());
            Assert.Equal(3, s.GetProperty("trackSections").GetArrayLength());
            Assert.All(s.GetProperty("trackSections").EnumerateArray(), t => Assert.InRange(t.GetInt32(), 2000, 2199));
        });
        Assert.Equal(2, route.GetProperty("switches").GetArrayLength());
        Assert.All(route.GetProperty("switches").EnumerateArray(), s =>
        {
            Assert.InRange(s.GetProperty("id").GetInt32(), 3000, 3499);
            Assert.Matches("^(NORMAL|REVERSE)$", s.GetProperty("position").GetString());
        });
        Assert.Equal(
            """{"ALLOW_PASS":true,"REQUIRES_ACK":false,"SLOW_ORDER":false}""",
            route.GetProperty("attributes").GetRawText()
        );
        Assert.Matches("^SIG-[0-9]+$", route.GetProperty("signalId").GetString());
    }

    private static double GetTrueShare(List<JsonElement> payloads, Func<JsonElement, JsonElement> selectFlag) =>
        (double)payloads.Count(p => selectFlag(p).GetBoolean()) / payloads.Count;

    private static List<TrainEvent> Generate(int seed, int count)
    {
        TrainEventGenerator generator = new(new Random(seed), new StoppedTime());
        return [.. Enumerable.Range(0, count).Select(_ => generator.Next())];
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => Now;
    }
}
