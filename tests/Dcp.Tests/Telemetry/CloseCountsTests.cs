using Dcp.Server.Telemetry;

namespace Dcp.Tests.Telemetry;

public sealed class CloseCountsTests
{
    [Theory]
    [InlineData("client close request", "client close request")]
    [InlineData("no such database: <script>", "no such database")]
    [InlineData("database \"a\" is disabled", "database")]
    [InlineData("database \"a\" is not reachable: x:5432: Connection refused", "database is not reachable")]
    [InlineData("auth_type=any needs a forced user", "auth_type=any needs a forced user")]
    [InlineData("no more connections allowed (max_client_conn)", "no more connections allowed (max_client_conn)")]
    [InlineData("57014 came", "other")]
    [InlineData("\"trust\" authentication failed", "authentication failed")]
    [InlineData("\"", "other")]
    [InlineData("", "")]
    public void A_label_omits_user_supplied_names_and_messages(string reason, string expectedLabel) =>
        Assert.Equal(expectedLabel, CloseReason.FromMessage(reason).Label);

    [Fact]
    public void Labels_beyond_the_first_hundred_are_counted_as_other()
    {
        CloseCounts counts = new();
        for (var i = 0; i < 1000; i++)
            counts.Increment(
                CloseSide.Client,
                $"{(char)('a' + (i % 26))}{(char)('a' + (i / 26 % 26))}{(char)('a' + (i / 676))}"
            );

        Assert.Equal(101, counts.All.Count());
        Assert.Equal(1000, counts.All.Sum(entry => entry.Count));
        Assert.Equal(900, counts.All.Single(entry => entry.Reason == CloseCounts.OtherReason).Count);
    }
}
