using System.Net;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>The status 503 is a problem, unless it only says that a healthy host lacks a role or lags.</summary>
public sealed class UnavailableStandbyTests(PostgresFixture postgres)
{
    private const string Running = """{"state": "running", "role": "replica"}""";
    private const string Failed = """{"state": "start failed", "role": "replica"}""";

    private static readonly (string Path, string Body, string? Reason)[] s_responses =
    [
        ("/primary", Running, null),
        ("/primary", "", null),
        ("/read-only?lag=100kB", Running, null),
        ("/primary", Failed, "Patroni reports its PostgreSQL as \"start failed\""),
        ("/read-only?lag=100kB", Failed, "Patroni reports its PostgreSQL as \"start failed\""),
        ("/health", Running, "L7STS 503"),
        ("/readiness", "", "L7STS 503"),
        ("/liveness", "", "L7STS 503"),
    ];

    [Fact]
    public async Task Only_a_host_whose_PostgreSQL_is_down_is_listed()
    {
        await using HealthEndpoint leader = new([.. s_responses.Select(response => response.Path)]);
        PoolerConfig config = new();
        List<HealthEndpoint> standbys = [];
        try
        {
            foreach (var (index, (path, body, _)) in s_responses.Index())
            {
                standbys.Add(new(IPAddress.Parse(GetAddress(index)), leader.Port) { ErrorBody = body });
                config.Databases[$"app{index}"] =
                    $"host=127.0.0.1,{GetAddress(index)} port={postgres.Port} "
                    + $"check=http://:{leader.Port}{path} inter=200ms";
            }

            await using var pooler = await DcpProcess.StartAsync(config);
            await pooler.WaitForConsoleAsync("SHOW TARGETS", rows =>
                rows.Split('\n').Count(row => row.Contains("L7STS", StringComparison.Ordinal)) == s_responses.Length
            );
            await Eventually.MatchAsync(
                () => pooler.ReadProblemsAsync("target|"),
                rows =>
                    s_responses
                        .Index()
                        .All(entry =>
                            entry.Item.Reason is { } reason
                                ? rows.Contains(
                                    $"host {GetAddress(entry.Index)}:{postgres.Port} is down: {reason}",
                                    StringComparison.Ordinal
                                )
                                : !rows.Contains($"{GetAddress(entry.Index)}:", StringComparison.Ordinal)
                        ),
                () => pooler.Log
            );
        }
        finally
        {
            foreach (var standby in standbys)
                await standby.DisposeAsync();
        }
    }

    private static string GetAddress(int index) => $"127.0.0.{index + 2}";
}
