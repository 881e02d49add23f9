using System.CommandLine;
using Dcp.Cli.Commands;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Config.Sources;

/// <summary>Configurations from a URL and dcp's own variables, outside a container.</summary>
public sealed class DcpVariablesTests : IDisposable
{
    private const string UrlVariable = "DATABASE_URL=postgresql://app:hunter2@db/shop";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_URL_gives_transaction_pooling_on_the_loopback_for_its_user()
    {
        var config = LoadValid(UrlVariable, "POOL_MODE=session", "PGBOUNCER_PORT=7000", "PGPORT=1");

        Assert.Equal(
            ("127.0.0.1", 6432, PoolMode.Transaction, AuthType.ScramSha256),
            (
                config.Pooler.ListenAddr.Names.Single(),
                config.Pooler.ListenPort,
                config.Pooler.PoolMode,
                config.Pooler.AuthType
            )
        );
        Assert.Equal([new Target("db", 5432)], Assert.Single(config.Entries).Targets);
        Assert.Equal("shop", config.Databases["shop"].DbName);
        Assert.Equal(("hunter2", 1), (config.Secrets.Find("app")!.Text, config.Secrets.Count));
        Assert.Empty(config.Pooler.AdminUsers.Names);
    }

    [Theory]
    [InlineData("postgres://app:p%40s%2F's%20x@db:5433/shop", "shop", "db:5433", "p@s/'s x")]
    [InlineData("postgresql+asyncpg://app:p@ss:w#rd@db/my%20shop", "my shop", "db:5432", "p@ss:w#rd")]
    [InlineData("postgresql://app:100%@[::1]:5433,two/", "*", "[::1]:5433 two:5432", "100%")]
    [InlineData("postgresql://app:x@/shop?host=/run/pg", "shop", "/run/pg/.s.PGSQL.5432", "x")]
    [InlineData("postgresql://db:7/shop?user=app&password=a@b", "shop", "db:7", "a@b")]
    public void URLs_are_read_like_libpq_reads_them(string url, string name, string targets, string password)
    {
        var config = LoadValid($"DATABASE_URL={url}");

        var entry = Assert.Single(config.Entries);
        Assert.Equal((name, targets), (entry.Name, string.Join(' ', entry.Targets)));
        Assert.Equal(password, config.Secrets.Find("app")!.Text);
    }

    [Theory]
    [InlineData("mysql://app:hunter2@db/shop", "not a PostgreSQL URL")]
    [InlineData("host=db password=hunter2", "not a PostgreSQL URL")]
    [InlineData("postgresql://app:hunter2/x@db/shop", "encode / as %2F")]
    [InlineData("postgresql://app:x@hunter2/y@db/shop", "encode / as %2F")]
    [InlineData("postgresql://app:12?hunter2=x@db/shop", "? as %3F")]
    [InlineData("postgresql://app:hunter2/shop", "port is not a number")]
    [InlineData("postgresql://app:hunter2@/shop", "has no host")]
    [InlineData("postgresql://app:hunter2%00@db/shop", "control character")]
    [InlineData("postgresql://app:x@db/shop?hunter2", "NAME=VALUE")]
    [InlineData("postgresql://app:hunter2@db/shop?sslmode=on", "expected disable")]
    [InlineData("postgresql://app:hunter2@db/shop?sslmode=require&sslrootcert=system", "requires sslmode=verify-full")]
    public void A_bad_URL_is_rejected_without_showing_the_password(string url, string expected)
    {
        var (config, problems) = Load($"DATABASE_URL={url}");

        Assert.Null(config);
        Assert.StartsWith("DATABASE_URL: error: ", Assert.Single(problems), StringComparison.Ordinal);
        Assert.Contains(expected, problems[0], StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problems[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Parameters_become_settings_and_keys_or_are_reported()
    {
        var (config, problems) = Load($"{UrlVariable}?sslrootcert=system&pool_size=7&schema=public");

        Assert.Equal(["DATABASE_URL: warning: URL parameter schema is ignored"], problems);
        Assert.Equal(SslMode.VerifyFull, config!.Pooler.ServerTlsSslMode);
        Assert.Equal(7, config.GetSettings(config.Databases["shop"]).PoolSize);
    }

    [Theory]
    [InlineData("postgresql://b:y@two/b?connect_timeout=3", "two URLs differ in connect_timeout")]
    [InlineData("postgresql://b:y@two/a?sslmode=require", "two URLs use the database name \"a\"")]
    [InlineData("postgresql://a:y@two/b?sslmode=require", "different passwords")]
    public void A_second_URL_cannot_silently_change_the_first(string secondUrl, string expected) =>
        Assert.Contains(
            expected,
            Assert.Single(Load($"DCP_COMMAND_LINE=postgresql://a:x@one/a?sslmode=require\n{secondUrl}").Problems),
            StringComparison.Ordinal
        );

    [Fact]
    public void Every_setting_with_a_default_has_a_variable()
    {
        Setting[] settings = [.. SettingsTable.All.Where(setting => setting.DefaultText is not null)];

        var config = Load([
            UrlVariable,
            .. settings.Select(setting => $"{DcpVariables.GetVariableName(setting.Name)}={setting.DefaultText}"),
        ]).Config!;

        Assert.All(settings, setting =>
            Assert.Equal(DcpVariables.GetVariableName(setting.Name), config.DescribeSource(setting.Name))
        );
        Assert.All(settings, setting =>
            Assert.True(setting.HasSameValue(PoolerSettings.Default, config.Pooler), setting.Name)
        );
    }

    [Fact]
    public void Sections_and_secrets_come_from_variables_and_from_their_files()
    {
        var config = LoadValid(
            "DCP_DATABASE_URL=postgresql://app@db/shop",
            "DATABASE_URL=for another program",
            $"DCP_DATABASE_PASSWORD_FILE={_folder.Write("password", "hunter2\r\n")}",
            $"DCP_AUTH_FILE={_folder.Write("users", "\"anna\" \"from the file\"")}",
            "DCP_USERLIST=\"anna\" \"x\"\n\"ben\" \"y\"",
            "DCP_DATABASES=reports = host=two\nold = host=three",
            "DCP_USERS=ben = pool_mode=session",
            "DCP_DEFAULT_POOL_SIZE=",
            "DCP_WEB_LISTEN=127.0.0.1:8404",
            $"DCP_WEB_TOKEN_PROMETHEUS_FILE={_folder.Write("token", "viewer 0123456789abcdef\n")}",
            "DCP_METRICS_OTLP_ENDPOINT=http://localhost:4318"
        );

        Assert.Equal(["shop", "reports", "old"], config.Databases.Keys);
        Assert.Equal(
            ("hunter2", "from the file", "y"),
            (config.Secrets.Find("app")!.Text, config.Secrets.Find("anna")!.Text, config.Secrets.Find("ben")!.Text)
        );
        Assert.Equal((PoolMode.Session, 20), (config.GetSettings(null, "ben").PoolMode, config.Pooler.DefaultPoolSize));
        Assert.Equal("prometheus", Assert.Single(config.Web!.Users).Name);
        Assert.Equal(4318, config.Metrics!.OtlpEndpoint!.Port);
        Assert.Contains(_folder["password"], config.Files);
    }

    [Theory]
    [InlineData("DCP_POOL_MODE=fast", "DCP_POOL_MODE: error: invalid value \"fast\" for pool_mode")]
    [InlineData("DCP_POOLMODE=session", "DCP_POOLMODE: warning: unknown variable; did you mean DCP_POOL_MODE?")]
    [InlineData("DCP_DATABASES=a = host=x\nb = hots=y", "DCP_DATABASES:2: error: \"b\": unknown key \"hots\"")]
    [InlineData("DCP_USERLIST_FILE=/nowhere", "DCP_USERLIST_FILE: error: /nowhere: no such file")]
    [InlineData("DCP_USERLIST_FILE=hunter2", "DCP_USERLIST_FILE: error: cannot read the file named by this variable")]
    [InlineData("DATABASE_URL_FILE=/nowhere", "DATABASE_URL_FILE: error: DATABASE_URL is also set")]
    [InlineData("DCP_DATABASE_URL=postgresql://db/shop", "environment: error: no user can log in")]
    public void An_error_names_its_variable(string variable, string expected) =>
        Assert.StartsWith(expected, Assert.Single(Load(UrlVariable, variable).Problems), StringComparison.Ordinal);

    [Fact]
    public void Variables_that_Kubernetes_sets_for_a_Service_do_not_count() =>
        Assert.Equal(
            6432,
            LoadValid(
                UrlVariable,
                "DCP_PORT=tcp://10.0.0.1:6432",
                "DCP_LISTEN_PORT=tcp://10.0.0.1:1",
                "DCP_SERVICE_HOST=10.0.0.1",
                "DCP_SERVICE_PORT_WEB=8404",
                "DCP_PORT_6432_TCP_ADDR=10.0.0.1"
            ).Pooler.ListenPort
        );

    [Theory]
    [InlineData("DCP_OVERRIDE=0", PoolMode.Session, ":4")]
    [InlineData("DCP_OVERRIDE=1", PoolMode.Statement, "DCP_POOL_MODE")]
    [InlineData("DCP_CONTAINER=1", PoolMode.Statement, "DCP_POOL_MODE")]
    public void Variables_override_a_file_only_with_DCP_OVERRIDE_or_in_a_container(
        string overrideVariable,
        PoolMode mode,
        string source
    )
    {
        var file = _folder.Write(
            "dcp.ini",
            "[databases]\nmine = host=x user=u\n[pgbouncer]\npool_mode = session\nauth_type = any"
        );

        var config = EnvironmentConfig
            .Load(
                file,
                EnvironmentConfig.CreateVariables(
                    _folder.Path,
                    UrlVariable,
                    "DCP_POOL_MODE=statement",
                    overrideVariable
                )
            )
            .Config!;

        Assert.Equal((mode, "mine", 0), (config.Pooler.PoolMode, config.Entries.Single().Name, config.Secrets.Count));
        Assert.EndsWith(source, config.DescribeSource("pool_mode"), StringComparison.Ordinal);
        Assert.Equal((100, "default"), (config.Pooler.MaxClientConn, config.DescribeSource("max_client_conn")));
    }

    [Fact]
    public void Check_lists_the_origin_of_each_value()
    {
        using StringWriter output = new() { NewLine = "\n" };
        var variables = EnvironmentConfig.CreateVariables(
            "",
            $"{UrlVariable}?sslmode=require",
            "DCP_DEFAULT_POOL_SIZE=5"
        );

        var exitCode = DcpCommand
            .Create([], variables)
            .Parse(["check"])
            .Invoke(new InvocationConfiguration { Output = output });

        var lines = output.ToString().Split('\n');
        Assert.Equal(0, exitCode);
        Assert.Contains("default_pool_size = 5 (DCP_DEFAULT_POOL_SIZE)", lines);
        Assert.Contains("server_tls_sslmode = require (DATABASE_URL)", lines);
        Assert.Contains("pool_mode = transaction (default without a file)", lines);
        Assert.Contains("environment: 0 errors, 0 warnings", lines);
    }

    private static DcpConfig LoadValid(params string[] variables) =>
        EnvironmentConfig.LoadValid(null, EnvironmentConfig.CreateVariables("", variables));

    private static (DcpConfig? Config, string[] Problems) Load(params string[] variables) =>
        EnvironmentConfig.Load(null, EnvironmentConfig.CreateVariables("", variables));
}
