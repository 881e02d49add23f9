using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Config.Sources;

/// <summary>The translation of a URL's parameters. LibpqUrlTests compares their effect with psql.</summary>
public sealed class UrlParametersTests : IDisposable
{
    private const string UrlVariable = "DATABASE_URL=postgresql://app:hunter2@one,two/shop";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", "first")]
    [InlineData("load_balance_hosts=disable", "first")]
    [InlineData("load_balance_hosts=random", "random")]
    [InlineData("flavor=cockroachdb", "leastconn")]
    public void Hosts_are_tried_in_order_unless_the_URL_asks_for_balancing(string query, string algorithm) =>
        Assert.Equal(
            algorithm,
            ValueKinds.LoadBalanceHosts.Format(LoadValid($"{UrlVariable}?{query}").Entries.Single().LoadBalanceHosts)
        );

    [Theory]
    [InlineData("3", 6)]
    [InlineData("-1", 0)]
    public void The_connect_timeout_is_for_each_host(string timeout, int seconds) =>
        Assert.Equal(
            seconds,
            LoadValid($"{UrlVariable}?connect_timeout={timeout}").Pooler.ServerConnectTimeout.TotalSeconds
        );

    [Theory]
    [InlineData("postgres://app:x@db/*")]
    [InlineData("postgis://app:x@db")]
    [InlineData("cockroachdb+psycopg://app:x@db")]
    public void A_star_or_no_database_serves_every_database(string url) =>
        Assert.Equal("other", LoadValid($"DATABASE_URL={url}").FallbackEntry!.ForDatabase("other").DbName);

    [Theory]
    [InlineData("", "PGSSLMODE=verify-full", SslMode.VerifyFull, "PGSSLMODE")]
    [InlineData("", "PGSSLMODE=disable", SslMode.Prefer, "default")]
    [InlineData("", "PGREQUIRESSL=1", SslMode.Require, "DATABASE_URL")]
    [InlineData("sslmode=disable", "PGSSLMODE=require", SslMode.Disable, "DATABASE_URL")]
    public void The_environment_can_only_make_the_default_stricter(
        string query,
        string variable,
        SslMode mode,
        string source
    )
    {
        var config = LoadValid($"{UrlVariable}?{query}", variable);

        Assert.Equal((mode, source), (config.Pooler.ServerTlsSslMode, config.DescribeSource("server_tls_sslmode")));
    }

    [Fact]
    public void URLs_that_differ_in_TLS_keep_their_own_settings()
    {
        var config = LoadValid(
            "DCP_COMMAND_LINE=postgres://u:x@db/a?sslrootcert=system\npostgres://u:x@db/b\npostgres://u:x@db/c?sslmode=disable"
        );

        Assert.Equal(
            [(SslMode.VerifyFull, ""), (SslMode.Prefer, ""), (SslMode.Disable, "")],
            config
                .Entries.Select(entry => entry.Tls.ApplyTo(config.Pooler))
                .Select(settings => (settings.ServerTlsSslMode, settings.ServerTlsCaFile))
        );
    }

    [Fact]
    public void The_environment_does_not_weaken_a_file()
    {
        var file = _folder.Write("dcp.ini", "[pgbouncer]\nserver_tls_sslmode = verify-full");
        var variables = EnvironmentConfig.CreateVariables(
            "",
            $"DCP_{UrlVariable}",
            "DCP_OVERRIDE=1",
            "PGSSLMODE=require"
        );

        Assert.Equal(SslMode.VerifyFull, EnvironmentConfig.Load(file, variables).Config!.Pooler.ServerTlsSslMode);
    }

    [Theory]
    [InlineData("sslmode=verify-ca", "needs sslrootcert")]
    [InlineData("sslmode=", "sslmode is empty")]
    [InlineData("sslMode=require", "did you mean sslmode?")]
    [InlineData("ssl_root_cert=/ca.crt", "did you mean sslrootcert?")]
    [InlineData("ssl=verify-full", "ssl must be true")]
    [InlineData("sslmode=verify-full&sslcrl=/x", "revocation lists")]
    [InlineData("sslmode=verify-full&sslcrldir=/x", "revocation lists")]
    [InlineData("sslcertmode=require", "only sslcertmode=allow and disable")]
    [InlineData("gssencmode=require", "only gssencmode=disable and prefer")]
    [InlineData("host=/run/pg&requirepeer=postgres", "cannot check requirepeer")]
    [InlineData("service=hunter2", "does not read service files")]
    [InlineData("ssl_max_protocol_version=TLSv1.1", "must be a range")]
    public void An_unsupported_or_invalid_security_parameter_is_an_error(string query, string expected)
    {
        var (config, problems) = EnvironmentConfig.Load(
            null,
            EnvironmentConfig.CreateVariables("", $"{UrlVariable}?{query}")
        );

        Assert.Null(config);
        Assert.Contains(expected, Assert.Single(problems), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problems[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "hostaddr keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout replication"
    )]
    [InlineData("sslpassword sslsni sslcompression sslkeylogfile min_protocol_version max_protocol_version")]
    [InlineData("krbsrvname gsslib gssdelegation scram_client_key scram_server_key")]
    [InlineData("oauth_issuer oauth_client_id oauth_client_secret oauth_scope")]
    public void Each_other_parameter_of_libpq_gets_a_warning(string names) => Assert.All(names.Split(' '), name =>
        {
            var (_, problems) = EnvironmentConfig.Load(
                null,
                EnvironmentConfig.CreateVariables("", $"{UrlVariable}?{name}=2")
            );
            Assert.Contains(
                $"warning: URL parameter {name} is ignored",
                Assert.Single(problems),
                StringComparison.Ordinal
            );
        });

    private static DcpConfig LoadValid(params string[] variables) =>
        EnvironmentConfig.LoadValid(null, EnvironmentConfig.CreateVariables("", variables));
}
