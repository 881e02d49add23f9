using System.Globalization;

namespace Dcp.Tests.Admin;

/// <summary>PgBouncer's times include the wait for a server; dcp's do not.</summary>
public sealed class StatsTimeTests
{
    [Theory]
    [InlineData("dcp", "STATS", "total_query_time", 0)]
    [InlineData("dcp", "STATS", "total_xact_time", 2)]
    [InlineData("dcp", "STATS_TOTALS", "query_time", 0)]
    [InlineData("pgbouncer", "STATS", "total_query_time", 2)]
    [InlineData("pgbouncer", "STATS", "total_xact_time", 4)]
    [InlineData("pgbouncer", "STATS", "total_wait_time", 2)]
    [InlineData("pgbouncer", "STATS_TOTALS", "query_time", 2)]
    [InlineData("dcp", "DCP_STATS", "total_query_time", 2)]
    [InlineData("dcp", "DCP_STATS", "total_query_server_time", 0)]
    [InlineData("pgbouncer", "DCP_STATS", "total_xact_time", 4)]
    [InlineData("pgbouncer", "DCP_STATS", "total_xact_server_time", 2)]
    public async Task A_wait_counts_in_PgBouncer_s_times_but_not_in_dcp_s(
        string columnMode,
        string subject,
        string column,
        int seconds
    )
    {
        await using var harness = await PoolerHarness.StartAsync(
            $"default_pool_size = 1\nconsole_columns = {columnMode}"
        );
        var console = harness.Connect();
        var first = harness.Connect("a", "app");
        var second = harness.Connect("b", "app");
        first.Query("BEGIN");
        second.Query("SELECT 1");
        harness.Transport.Advance(TimeSpan.FromSeconds(2));
        first.Query("COMMIT");

        var stat = long.Parse(console.QueryShowColumn(subject, column)[0]!, CultureInfo.InvariantCulture);
        Assert.InRange(stat, seconds * 1_000_000, (seconds * 1_000_000) + 100);
    }

    [Theory]
    [InlineData("dcp", 0)]
    [InlineData("pgbouncer", 666_666)]
    public async Task The_mean_includes_the_wait_only_in_PgBouncer_s_columns(string columnMode, long microseconds)
    {
        await using var harness = await PoolerHarness.StartAsync(
            $"default_pool_size = 1\nconsole_columns = {columnMode}"
        );
        var console = harness.Connect();
        var first = harness.Connect("a", "app");
        var second = harness.Connect("b", "app");
        first.Query("BEGIN");
        second.Query("SELECT 1");
        harness.Transport.Advance(TimeSpan.FromSeconds(2));
        first.Query("COMMIT");

        // One of three queries has waited for two seconds.
        var mean = long.Parse(console.QueryShowColumn("STATS", "avg_query_time")[0]!, CultureInfo.InvariantCulture);
        Assert.InRange(mean, microseconds, microseconds + 100);
    }
}
