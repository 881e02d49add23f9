using Dcp.Server.Config;

namespace Dcp.Tests.Config.Sources;

/// <summary>
/// The variables and files of PgBouncer's images, in a directory that stands for the container's root.
/// </summary>
public sealed class ImageVariablesTests : IDisposable
{
    private const string UrlVariable = "DATABASE_URL=postgres://app:secret@db/shop";
    private const string ExampleConfig = "[databases]\n* = host=postgres user=u\n[pgbouncer]\nauth_type = any";
    private const string MountedConfig = "[databases]\nmounted = host=x\n[pgbouncer]\nauth_user = app";

    private readonly TempFolder _root = new();

    public ImageVariablesTests()
    {
        Mount("etc/dcp/dcp.ini", ExampleConfig);
        Mount("usr/share/doc/dcp/examples/dcp.ini", ExampleConfig);
    }

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("HOME=/", PoolMode.Transaction, 5432, "0.0.0.0:6432")]
    [InlineData("MAX_CLIENT_CONN=50", PoolMode.Session, 5432, "0.0.0.0:6432")]
    [InlineData("LISTEN_PORT=7000", PoolMode.Session, 7000, "")]
    [InlineData("DCP_LISTEN_PORT=7000", PoolMode.Transaction, 7000, "")]
    public void A_URL_gets_the_edoburu_image_s_defaults_only_if_its_variables_are_set(
        string variable,
        PoolMode mode,
        int port,
        string extraAddresses
    )
    {
        var config = EnvironmentConfig.LoadValid(null, ContainerVariables(UrlVariable, variable));

        Assert.Equal((mode, port), (config.Pooler.PoolMode, config.Pooler.ListenPort));
        Assert.Equal(extraAddresses, string.Join(',', config.EntryListenAddresses.Keys));
        Assert.Equal(("app", "secret"), (config.Databases["shop"].AuthUser, config.Secrets.Find("app")!.Text));
    }

    [Fact]
    public void Edoburus_variables_become_an_entry_and_settings()
    {
        Mount("etc/pgbouncer/userlist.txt", "\"anna\" \"hers\"");

        var config = EnvironmentConfig.LoadValid(
            null,
            ContainerVariables(
                "DB_HOST=db",
                "DB_PORT=5433",
                "DB_USER=app",
                "DB_PASSWORD=it's",
                "POOL_SIZE=3",
                "AUTH_TYPE=plain",
                "USER=x",
                "DB_NAME=",
                "DCP_AUTH_TYPE=scram-sha-256"
            )
        );

        Assert.Equal([new Target("db", 5433)], config.FallbackEntry!.Targets);
        Assert.Equal(
            (3, AuthType.ScramSha256, null),
            (config.GetSettings(config.FallbackEntry).PoolSize, config.Pooler.AuthType, config.Pooler.User)
        );
        Assert.Equal(("it's", "hers"), (config.Secrets.Find("app")!.Text, config.Secrets.Find("anna")!.Text));
    }

    [Fact]
    public void No_user_can_log_in_if_the_only_list_cannot_be_read()
    {
        var (config, problems) = EnvironmentConfig.Load(null, ContainerVariables("DB_HOST=db"));
        Assert.False(config!.HasNoUsers);
        Assert.Contains("warning: no password for auth_user", Assert.Single(problems), StringComparison.Ordinal);

        // Docker makes a directory if the file to mount is missing.
        Directory.CreateDirectory(_root["etc/pgbouncer/userlist.txt"]);
        Assert.True(EnvironmentConfig.Load(null, ContainerVariables("DB_HOST=db")).Config!.HasNoUsers);
        Assert.False(EnvironmentConfig.Load(null, ContainerVariables(UrlVariable)).Config!.HasNoUsers);
    }

    [Fact]
    public void Several_URLs_become_several_entries()
    {
        var config = EnvironmentConfig.LoadValid(
            null,
            ContainerVariables("DATABASE_URLS=postgres://a:x@one/first,postgres://b:y@two:5433/second")
        );

        Assert.Equal(
            ["first a one:5432", "second b two:5433"],
            config.Entries.Select(entry => $"{entry.Name} {entry.AuthUser} {entry.Targets[0]}")
        );
        Assert.Equal(2, config.Secrets.Count);
    }

    [Fact]
    public void Bitnamis_variables_become_entries_users_and_settings()
    {
        var config = EnvironmentConfig.LoadValid(
            null,
            ContainerVariables(
                "POSTGRESQL_HOST=db",
                "POSTGRESQL_USERNAME=app",
                $"POSTGRESQL_PASSWORD_FILE={Mount("run/secrets/password", "it's\n")}",
                "POSTGRESQL_DATABASE=shop",
                "PGBOUNCER_DATABASE=front",
                "PGBOUNCER_PORT=tcp://10.0.0.1:6432",
                "PGBOUNCER_SET_DATABASE_USER=yes",
                "PGBOUNCER_SET_DATABASE_PASSWORD=true",
                "PGBOUNCER_CONNECT_QUERY=set timezone = 'UTC'",
                "PGBOUNCER_DSN_0=reports=host=two dbname=shop",
                "PGBOUNCER_USERLIST=\"anna\" \"hers\"",
                "PGBOUNCER_MAX_CLIENT_CONN=200"
            )
        );

        var entry = config.Databases["front"];
        Assert.Equal(
            ("shop", "app", "it's", "set timezone = 'UTC'"),
            (entry.DbName, entry.User, entry.Password!.Text, entry.ConnectQuery)
        );
        Assert.Equal("two", config.Databases["reports"].Host);
        Assert.Equal(
            (6432, 200, PoolMode.Session),
            (config.Pooler.ListenPort, config.Pooler.MaxClientConn, config.Pooler.PoolMode)
        );
        Assert.Equal(["app"], config.Pooler.AdminUsers.Names);
        Assert.Equal("hers", config.Secrets.Find("anna")!.Text);
    }

    [Theory]
    [InlineData(
        "PGBOUNCER_EXTRA_FLAGS=--verbose",
        "warning: this variable is ignored: for --verbose, set DCP_VERBOSE=1"
    )]
    [InlineData("PGBOUNCER_INIT_SLEEP_TIME=5", "warning: this variable is ignored: dcp starts immediately")]
    [InlineData("POOL_MODE=transaction", "warning: this variable is ignored: to set pool_mode, use DCP_POOL_MODE")]
    [InlineData("PGBOUNCER_USER=app", "warning: this variable is ignored: 'dcp help containers'")]
    [InlineData(UrlVariable, "warning: this variable is ignored: 'dcp help containers'")]
    [InlineData("PGBOUNCER_PKT_BUF=8192", "warning: pkt_buf is accepted but has no effect")]
    [InlineData("PGBOUNCER_DATABASE=postgresql://app:secret@db/shop", "error: expected a database name")]
    public void A_variable_that_has_no_effect_is_reported(string variable, string expected)
    {
        var problem = Assert.Single(
            EnvironmentConfig
                .Load(null, ContainerVariables("POSTGRESQL_HOST=db", "POSTGRESQL_PASSWORD=secret", variable))
                .Problems
        );

        Assert.StartsWith($"{variable.Split('=')[0]}: {expected}", problem, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET statement_timeout = ''3s''", "SET statement_timeout = '3s'")]
    [InlineData("SET search_path = ''''", "SET search_path = ''")]
    [InlineData("SET search_path = ''", "SET search_path = ''")]
    public void Bitnamis_connect_query_has_doubled_quotes(string variable, string query) =>
        Assert.Equal(
            query,
            EnvironmentConfig
                .LoadValid(
                    null,
                    ContainerVariables("POSTGRESQL_PASSWORD=secret", $"PGBOUNCER_CONNECT_QUERY={variable}")
                )
                .Entries.Single()
                .ConnectQuery
        );

    [Theory]
    [InlineData(" ")]
    [InlineData("\n")]
    [InlineData("\r")]
    public void Values_are_trimmed_except_for_passwords(string trailingSpace)
    {
        string[] variables =
        [
            "DB_HOST=db",
            "DB_NAME=shop",
            "DB_USER=app",
            "POOL_MODE= statement",
            "DCP_MAX_CLIENT_CONN=7",
            "AUTH_USER=",
        ];

        var config = EnvironmentConfig.LoadValid(
            null,
            ContainerVariables([.. variables.Select(variable => variable + trailingSpace), "DB_PASSWORD=x "])
        );

        Assert.Equal(
            ("db", PoolMode.Statement, 7, "x "),
            (
                config.Databases["shop"].Host,
                config.Pooler.PoolMode,
                config.Pooler.MaxClientConn,
                config.Secrets.Find("app")!.Text
            )
        );
    }

    [Fact]
    public void Names_and_keys_may_be_quoted_as_in_a_file()
    {
        var config = EnvironmentConfig.LoadValid(
            null,
            ContainerVariables(
                "DB_HOST=db",
                "DB_USER=a",
                "DB_PASSWORD=b",
                "DB_NAME=\"my shop\"",
                "TIMEZONE='Asia/Tokyo'"
            )
        );

        Assert.Equal("Asia/Tokyo", config.Databases["my shop"].TimeZone);
    }

    [Fact]
    public void Bitnamis_password_is_required() =>
        Assert.Equal(
            ["POSTGRESQL_PASSWORD: error: this variable is required: set it or its _FILE variant"],
            EnvironmentConfig.Load(null, ContainerVariables("POSTGRESQL_HOST=db")).Problems
        );

    [Theory]
    [InlineData("etc/pgbouncer/pgbouncer.ini", 1)]
    [InlineData("bitnami/pgbouncer/conf/pgbouncer.ini", 1)]
    [InlineData("etc/dcp/dcp.ini", 0)]
    public void A_mounted_file_comes_before_the_variables_of_other_images(string path, int userCount)
    {
        Mount(path, MountedConfig);

        var (config, problems) = EnvironmentConfig.Load(null, ContainerVariables(UrlVariable, "POOL_MODE=statement"));

        Assert.Equal(
            ("mounted", PoolMode.Session, userCount),
            (config!.Entries.Single().Name, config.Pooler.PoolMode, config.Secrets.Count)
        );
        Assert.Contains("POOL_MODE: warning: this variable is ignored: to set pool_mode, use DCP_POOL_MODE", problems);
    }

    [Fact]
    public void Without_variables_the_images_own_file_applies() =>
        Assert.Equal("postgres", EnvironmentConfig.LoadValid(null, ContainerVariables()).FallbackEntry!.Host);

    [Fact]
    public void The_file_in_the_command_of_edoburus_image_need_not_exist() =>
        Assert.Equal(
            "shop",
            EnvironmentConfig
                .LoadValid("/etc/pgbouncer/pgbouncer.ini", ContainerVariables(UrlVariable))
                .Entries.Single()
                .Name
        );

    private EnvironmentVariables ContainerVariables(params string[] variables) =>
        EnvironmentConfig.CreateVariables(_root.Path, ["DCP_CONTAINER=1", .. variables]);

    private string Mount(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root[path])!);
        return _root.Write(path, text);
    }
}
