using System.Text;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;

namespace Dcp.Tests.Targets;

public sealed class PatroniResponseTests
{
    private const string HttpHeaders =
        "HTTP/1.0 503 Service Unavailable\r\nServer: BaseHTTP/0.6 Python/3.11.2\r\nContent-Type: application/json\r\n\r\n";

    private const string PrimaryJson =
        """{"state": "running", "role": "master", "server_version": 150018, "xlog": {"location": 67108960}, "timeline": 7, "replication": [{"usename": "replicator", "state": "streaming"}], "dcs_last_seen": 1766560000, "database_system_identifier": "7722766246973529580", "patroni": {"version": "3.0.2", "scope": "demo"}}""";

    private const string StandbyJson =
        """{"state": "running", "role": "replica", "xlog": {"replayed_location": 1, "paused": false}, "timeline": 7, "patroni": {"version": "4.1.0", "scope": "demo", "name": "b"}}""";

    [Fact]
    public void Role_timeline_and_system_are_read_whatever_the_status()
    {
        Assert.Equal(
            new HostInfo(new TargetRole(InRecovery: false, ReadOnly: false), 7, "7722766246973529580"),
            Parse(HttpHeaders + PrimaryJson)
        );
        Assert.Equal(
            Parse(HttpHeaders + PrimaryJson),
            Parse(HttpHeaders + PrimaryJson.Replace("master", "primary", StringComparison.Ordinal))
        );
        Assert.Equal(
            new HostInfo(new TargetRole(InRecovery: true, ReadOnly: false), 7),
            Parse(HttpHeaders + StandbyJson)
        );
    }

    [Theory]
    [InlineData("""{"status": "ok"}""")]
    [InlineData("""{"state": "starting", "role": "replica", "patroni": {}}""")]
    [InlineData("""{"state": "running", "role": "uninitialized", "patroni": {}}""")]
    [InlineData("""{"state": 1, "role": [], "patroni": {}}""")]
    [InlineData("[1, 2]")]
    [InlineData("no JSON")]
    [InlineData("")]
    public void Any_other_body_has_no_role(string body) => Assert.Null(Parse(HttpHeaders + body));

    [Fact]
    public void Only_a_JSON_response_is_read_to_its_end()
    {
        for (var length = 0; length < HttpHeaders.Length + PrimaryJson.Length; length++)
            Assert.True(IsUnfinished((HttpHeaders + PrimaryJson)[..length]));
        Assert.False(IsUnfinished(HttpHeaders + PrimaryJson));
        Assert.False(IsUnfinished("HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n<html>"));
        Assert.False(PatroniResponse.NeedsMoreData(Encoding.ASCII.GetBytes(HttpHeaders), isEndOfStream: true));
    }

    [Theory]
    [InlineData("""{"state": "start failed", "role": "replica", "patroni": {}}""", "start failed")]
    [InlineData("""{"state": "unknown\n", "role": "uninitialized"}""", "unknown ")]
    [InlineData(StandbyJson, null)]
    [InlineData("""{"state": "standby"}""", null)]
    [InlineData("""{"state": "\ud800", "role": "replica"}""", null)]
    [InlineData("[]", null)]
    [InlineData("", null)]
    public void Only_a_state_other_than_running_says_that_PostgreSQL_is_down(string body, string? state) =>
        Assert.Equal(state, PatroniResponse.FindDownState(Encoding.UTF8.GetBytes(HttpHeaders + body)));

    [Theory]
    [InlineData("", true)]
    [InlineData("do", true)]
    [InlineData("down", false)]
    public void A_body_of_another_type_is_awaited_up_to_its_length(string body, bool needsMore) =>
        Assert.Equal(
            needsMore,
            PatroniResponse.NeedsMoreData(
                Encoding.UTF8.GetBytes($"HTTP/1.1 503 No\r\nContent-Length: 4\r\n\r\n{body}"),
                isEndOfStream: false
            )
        );

    private static HostInfo? Parse(string response) => PatroniResponse.Parse(Encoding.UTF8.GetBytes(response));

    private static bool IsUnfinished(string response) =>
        PatroniResponse.NeedsMoreData(Encoding.UTF8.GetBytes(response), isEndOfStream: false);
}
