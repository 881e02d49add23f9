using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class FlavorTests
{
    [Fact]
    public void CockroachDB_brings_its_own_defaults()
    {
        var database = LoadEntry("host=a,b flavor=cockroachdb");

        Assert.Equal("http://:8080/health?ready=1", database.Check.Method.ToString());
        Assert.Equal(TimeSpan.FromSeconds(1), database.Check.Interval);
        Assert.Equal(BalanceKind.LeastConn, database.LoadBalanceHosts.Kind);
        var settings = database.Overrides.ApplyTo(PoolerSettings.Default);
        Assert.Equal((TimeSpan.FromMinutes(5), 10), (settings.ServerLifetime, settings.ServerLifetimeJitter));
    }

    [Fact]
    public void Explicit_settings_override_the_flavor_in_any_order()
    {
        var database = LoadEntry(
            "check=off inter=3s load_balance_hosts=first server_lifetime=1h flavor=cockroachdb server_lifetime_jitter=25"
        );

        Assert.False(database.Check.IsEnabled);
        Assert.Equal(TimeSpan.FromSeconds(3), database.Check.Interval);
        Assert.Equal(BalanceKind.First, database.LoadBalanceHosts.Kind);
        var settings = database.Overrides.ApplyTo(PoolerSettings.Default);
        Assert.Equal((TimeSpan.FromHours(1), 25), (settings.ServerLifetime, settings.ServerLifetimeJitter));
    }

    [Theory]
    [InlineData("prefer", "http://:8080/health?ready=1")]
    [InlineData("require", "https://:8080/health?ready=1")]
    public void A_secure_cluster_s_readiness_is_checked_over_TLS(string mode, string check) =>
        Assert.Equal(check, LoadEntry("flavor=cockroachdb", $"server_tls_sslmode = {mode}\n").Check.Method.ToString());

    [Theory]
    [InlineData("flavor=oracle", "invalid value \"oracle\" for flavor; expected auto, postgresql, cockroachdb")]
    [InlineData("retry_drained=1", "retry_drained requires flavor=cockroachdb")]
    [InlineData("move_sessions=1", "move_sessions requires flavor=cockroachdb")]
    [InlineData("follower_reads=1", "follower_reads requires flavor=cockroachdb")]
    [InlineData("quality_of_service=critical", "quality_of_service=critical requires flavor=cockroachdb")]
    [InlineData(
        "quality_of_service=low",
        "invalid value \"low\" for quality_of_service; expected background, regular, critical"
    )]
    [InlineData("by_application=report", "expected a comma-separated list of application:entry")]
    [InlineData("by_application=report:b", "routes \"report\" to \"b\", which is not in [databases]")]
    [InlineData(
        "server_lifetime_jitter=101%",
        "invalid value \"101%\" for server_lifetime_jitter; expected 0% to 100%"
    )]
    public void Invalid_flavor_options_are_rejected(string entryOptions, string problem) =>
        Assert.Contains(
            problem,
            ConfigText.LoadSingleProblem($"[pgbouncer]\nauth_type=any\n[databases]\na = user=u {entryOptions}\n"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("acme.app", "acme", "real")]
    [InlineData("other.app", null, null)]
    [InlineData("--x.app", null, null)]
    [InlineData("Acme.app", null, null)]
    [InlineData("acme.", null, null)]
    [InlineData("acme.pgbouncer", null, null)]
    [InlineData("acme.free", "acme", "free")]
    public void A_virtual_cluster_s_name_precedes_the_database(string name, string? cluster, string? dbName)
    {
        var config = ConfigText.LoadValid(
            """
            [pgbouncer]
            auth_type = any
            unix_socket_dir =
            listen_addr = *
            [databases]
            app = host=x user=u dbname=real virtual_clusters=acme,beta
            free = host=x user=u virtual_clusters=*
            closed = host=x user=u
            """
        );
        var entry = config.FindDatabase(name);

        Assert.Equal((cluster, dbName), (entry?.VirtualClusterName, entry?.DbName));
        Assert.Null(config.FindDatabase("acme.closed"));
    }

    /// <summary>Self-hosted CockroachDB names a virtual cluster as cluster:NAME/DATABASE in a connection URL.</summary>
    [Theory]
    [InlineData("cluster:acme/app", "acme.app")]
    [InlineData("cluster:acme/free", "acme.free")]
    [InlineData("cluster:other/app", "cluster:other/app")]
    [InlineData("cluster:acme/closed", "cluster:acme/closed")]
    [InlineData("cluster:acme", "cluster:acme")]
    [InlineData("cluster:mine/app", "cluster:mine/app")]
    [InlineData("acme.app", "acme.app")]
    [InlineData("app", "app")]
    public void The_cluster_slash_form_is_normalized_to_the_dotted_name(string requestedName, string expected)
    {
        var config = ConfigText.LoadValid(
            """
            [pgbouncer]
            auth_type = any
            unix_socket_dir =
            listen_addr = *
            [databases]
            app = host=x user=u dbname=real virtual_clusters=acme,mine
            free = host=x user=u virtual_clusters=*
            closed = host=x user=u
            "cluster:mine/app" = host=y user=u
            """
        );

        Assert.Equal(expected, VirtualCluster.NormalizeName(config, requestedName));
    }

    [Theory]
    [InlineData("pool_size=96", null)]
    [InlineData(
        "pool_size=145",
        "the pool size (145) is far more than CockroachDB can use at once; 3 hosts with 8 vCPUs each need 48 to 96 connections in total (2 to 4 per vCPU)"
    )]
    [InlineData(
        "pool_size=23",
        "the pool size (23) cannot keep the database busy; 3 hosts with 8 vCPUs each need 48 to 96 connections in total (2 to 4 per vCPU)"
    )]
    [InlineData(
        "pool_size=0",
        "the pool size is unlimited; 3 hosts with 8 vCPUs each need 48 to 96 connections in total (2 to 4 per vCPU)"
    )]
    [InlineData("pool_size=auto auto_pool_size_max=192", null)]
    [InlineData(
        "pool_size=auto auto_pool_size_max=193",
        "auto_pool_size_max (193) is far more than CockroachDB can use at once; 3 hosts with 8 vCPUs each need 48 to 96 connections in total (2 to 4 per vCPU)"
    )]
    [InlineData("pool_size=96 virtual_clusters=acme,*,b-2", null)]
    [InlineData(
        "max_db_connections=500",
        "max_db_connections (500) is far more than CockroachDB can use at once; 3 hosts with 8 vCPUs each need 48 to 96 connections in total (2 to 4 per vCPU)"
    )]
    public void A_pool_size_that_does_not_fit_the_nodes_is_reported(string entryOptions, string? problem)
    {
        var problems = ConfigText
            .Load(
                $"[pgbouncer]\nauth_type = any\nunix_socket_dir =\nlisten_addr = *\n[databases]\na = host=x,y,z user=u flavor=cockroachdb node_vcpus=8 pool_mode=transaction {entryOptions}\n"
            )
            .Problems;

        if (problem is null)
            Assert.Empty(problems);
        else
            Assert.Equal($"t.ini:6: warning: database \"a\": {problem}", Assert.Single(problems));
    }

    [Theory]
    [InlineData("flavor=cockroachdb move_sessions=0", true)]
    [InlineData("flavor=cockroachdb", false)]
    [InlineData("flavor=cockroachdb pool_mode=transaction", false)]
    [InlineData("flavor=auto", false)]
    public void Session_pooling_that_breaks_during_a_drain_is_reported(string entryOptions, bool isReported)
    {
        var problems = ConfigText
            .Load(
                $"[pgbouncer]\nauth_type = any\nunix_socket_dir =\nlisten_addr = *\n[databases]\na = host=x user=u {entryOptions}\n"
            )
            .Problems;

        Assert.Equal(
            isReported,
            problems is [string onlyProblem]
                && onlyProblem.Contains("move_sessions = 0, clients are disconnected", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Beta")]
    [InlineData("a_b")]
    [InlineData("-a")]
    public void An_invalid_virtual_cluster_name_is_rejected(string cluster)
    {
        var problems = ConfigText
            .Load(
                $"[pgbouncer]\nauth_type = any\nunix_socket_dir =\nlisten_addr = *\n[databases]\na = host=x user=u flavor=cockroachdb pool_mode=transaction virtual_clusters=acme,{cluster}\n"
            )
            .Problems;

        Assert.Equal(
            $"t.ini:6: error: database \"a\": virtual_clusters: invalid name \"{cluster}\"; use up to 100 lowercase letters, digits and hyphens, with no leading hyphen",
            Assert.Single(problems)
        );
    }

    private static DatabaseConfig LoadEntry(string entryOptions, string settings = "") =>
        ConfigText
            .LoadValid(
                $"[pgbouncer]\nauth_type = any\nunix_socket_dir =\nlisten_addr = *\n{settings}[databases]\na = host=x user=u pool_mode=transaction {entryOptions}\n"
            )
            .Databases["a"];
}
