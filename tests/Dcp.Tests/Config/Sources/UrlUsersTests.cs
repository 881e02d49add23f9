using Dcp.Server.Config;

namespace Dcp.Tests.Config.Sources;

/// <summary>The users and passwords that a URL admits.</summary>
public sealed class UrlUsersTests : IDisposable
{
    private readonly TempFolder _home = new();

    public UrlUsersTests()
    {
        const string Lines = "bad line\n*:*:*:empty:\none:5432:*:app:first\ntwo:5432:*:app:second";
        File.SetUnixFileMode(_home.Write(".pgpass", Lines), UnixFileMode.UserRead);
    }

    public void Dispose() => _home.Dispose();

    [Theory]
    [InlineData("app@one/shop", "PGPASSWORD=", "first")]
    [InlineData("app@down,two/shop", "PGPASSWORD=", "second")]
    [InlineData("one/shop", "PGUSER=app", "first")]
    [InlineData("app@one/shop", "PGPASSWORD=variable", "variable")]
    [InlineData("app:url@one/shop", "PGPASSWORD=variable", "url")]
    [InlineData("app:url@one/shop", "DCP_DATABASE_PASSWORD=chosen", "chosen")]
    [InlineData("app@one/shop?passfile=~/.pgpass", "PGPASSFILE=/nowhere", "first")]
    [InlineData("app@one/shop?passfile=~/.pgpass", "DCP_AUTH_USER=app", "first")]
    [InlineData("app@three/shop", "DCP_AUTH_TYPE=trust", null)]
    public void A_password_is_found_in_the_same_order_as_in_libpq(string url, string variable, string? password)
    {
        var (config, problems) = Load(url, variable);

        Assert.Empty(problems);
        Assert.Equal(password, config!.Secrets.Find("app")!.Text);
    }

    [Theory]
    [InlineData("app@three/shop")]
    [InlineData("app:@three/shop")]
    [InlineData("empty@one/shop")]
    [InlineData("three/shop")]
    public void A_URL_without_a_password_admits_no_client_and_the_error_says_how_to(string url)
    {
        var (config, problems) = Load(url, "PGPASSWORD=");

        Assert.Null(config);
        Assert.Matches("no user can log in.*DCP_DATABASE_PASSWORD.*DCP_AUTH_TYPE=trust", Assert.Single(problems));
    }

    [Theory]
    [InlineData("DCP_USERLIST=\"anna\" \"x\"")]
    [InlineData("DCP_AUTH_USER=anna")]
    [InlineData("DCP_AUTH_TYPE=passthrough")]
    public void A_stray_password_adds_no_user_to_the_chosen_ones(string variable) =>
        Assert.Null(Load("app@one/shop", variable, "PGPASSWORD=stray").Config!.Secrets.Find("app"));

    [Theory]
    [InlineData("app@one,two/shop", "warning: the password file has different passwords")]
    [InlineData("app@one/a\npostgres://app@two/b", "error: two URLs have different passwords")]
    [InlineData("app@one/a\npostgres://root@two/b", "warning: a URL has no password")]
    public void Passwords_that_one_user_list_cannot_hold_are_reported(string urls, string expected) =>
        Assert.Contains(expected, Assert.Single(Load(urls).Problems), StringComparison.Ordinal);

    [Theory]
    [InlineData("", "PGSSLCERT=", true)]
    [InlineData("&sslcertmode=disable", "PGSSLCERT=", false)]
    [InlineData("", "PGSSLCERT=/nowhere", false)]
    [InlineData("", "DCP_SERVER_TLS_CERT_FILE=/own.pem", false)]
    public void The_default_certificate_yields_to_any_other_choice(string query, string variable, bool isUsed)
    {
        Directory.CreateDirectory(_home[".postgresql"]);
        var certificate = _home.Write(".postgresql/postgresql.crt", "");
        var key = _home.Write(".postgresql/postgresql.key", "");

        var settings = Load($"app@one/shop?sslmode=disable{query}", variable).Config!.Pooler;

        Assert.Equal((isUsed, isUsed), (settings.ServerTlsCertFile == certificate, settings.ServerTlsKeyFile == key));
    }

    private (DcpConfig? Config, string[] Problems) Load(string url, params string[] variables) =>
        EnvironmentConfig.Load(
            null,
            EnvironmentConfig.CreateVariables(
                "",
                [
                    $"DCP_COMMAND_LINE=postgres://{url.Replace("~", _home.Path, StringComparison.Ordinal)}",
                    $"HOME={_home.Path}",
                    .. variables,
                ]
            )
        );
}
