using Dcp.Workload.Connections;
using Dcp.Workload.Workloads.Flights;

namespace Dcp.Tests.Workload;

public sealed class ConnectionsTests
{
    [Theory]
    [InlineData("PostgreSQL 15.18 (Debian 15.18-0+deb12u1) on x86_64-pc-linux-gnu", "PostgreSQL 15.18")]
    [InlineData("PostgreSQL 18beta1 on x86_64", "PostgreSQL 18beta1")]
    [InlineData("", "")]
    public void PostgreSQL_is_shown_with_its_version_number(string version, string expectedDisplayName) =>
        Assert.Equal(new ServerIdentity(Dialect.PostgreSql, expectedDisplayName), ServerIdentity.Parse(version));

    [Theory]
    [InlineData(
        "CockroachDB CCL v25.2.1 (x86_64-pc-linux-gnu, built 2025/06/03 16:20:08, go1.23.7)",
        "CockroachDB v25.2.1"
    )]
    [InlineData("CockroachDB OSS v19.1.0", "CockroachDB v19.1.0")]
    [InlineData("CockroachDB", "CockroachDB")]
    public void CockroachDB_is_recognised_by_its_version_text(string version, string expectedDisplayName) =>
        Assert.Equal(new ServerIdentity(Dialect.CockroachDb, expectedDisplayName), ServerIdentity.Parse(version));

    [Fact]
    public void Follower_reads_are_used_only_on_CockroachDB_with_autocommit()
    {
        Assert.Contains(
            "AS OF SYSTEM TIME follower_read_timestamp()",
            GetSelectFlightsSql(Dialect.CockroachDb, autocommit: true),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "AS OF",
            GetSelectFlightsSql(Dialect.CockroachDb, autocommit: false),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "AS OF",
            GetSelectFlightsSql(Dialect.PostgreSql, autocommit: true),
            StringComparison.Ordinal
        );
    }

    private static string GetSelectFlightsSql(Dialect dialect, bool autocommit) =>
        new FlightsStatements(dialect, autocommit).SelectFlights.Sql;
}
