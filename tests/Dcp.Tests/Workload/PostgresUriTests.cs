using Dcp.Terminal;
using Dcp.Workload;
using Npgsql;

namespace Dcp.Tests.Workload;

public sealed class PostgresUriTests
{
    [Fact]
    public void Every_part_is_read()
    {
        var settings = PostgresUri
            .Parse(
                "postgresql://us%40er:p%3Ass%2F@db.example:6432/my%20app?sslmode=verify-full&sslrootcert=/ca.crt&connect_timeout=7&application_name=x&options=-c%20a%3Db"
            )
            .Settings;

        Assert.Equal(
            ("us@er", "p:ss/", "db.example", 6432, "my app"),
            (settings.Username, settings.Password, settings.Host, settings.Port, settings.Database)
        );
        Assert.Equal(
            (SslMode.VerifyFull, "/ca.crt", 7, "x", "-c a=b"),
            (settings.SslMode, settings.RootCertificate, settings.Timeout, settings.ApplicationName, settings.Options)
        );
    }

    [Fact]
    public void Libpq_s_TLS_and_auth_requirements_are_mapped_to_Npgsql()
    {
        var settings = PostgresUri
            .Parse("postgresql://h/d?ssl=true&sslrootcert=/ca.crt&require_auth=!password,!md5")
            .Settings;

        Assert.Equal((SslMode.VerifyCA, "None,ScramSHA256"), (settings.SslMode, settings.RequireAuth));
    }

    [Fact]
    public void Missing_parts_have_the_defaults_of_libpq()
    {
        var settings = PostgresUri.Parse("postgres://me@").Settings;

        Assert.Equal(
            ("localhost", 5432, "me", "me", SslMode.Prefer),
            (settings.Host, settings.Port, settings.Username, settings.Database, settings.SslMode)
        );
    }

    [Fact]
    public void Npgsql_s_pooling_and_command_timeout_are_disabled()
    {
        var settings = PostgresUri.Parse("postgresql://u@h/d").Settings;

        Assert.Equal(
            (false, true, 0, 0),
            (settings.Pooling, settings.NoResetOnClose, settings.MaxAutoPrepare, settings.CommandTimeout)
        );
    }

    [Theory]
    [InlineData(
        "postgresql://u:p@ep-x-pooler.eu-central-1.aws.neon.tech/neondb?sslmode=require&channel_binding=require",
        "Require Require 60",
        ""
    )]
    [InlineData(
        "postgresql://postgres.ref:p@aws-0-eu-central-1.pooler.supabase.com:6543/postgres?pgbouncer=true&connection_limit=1",
        "Prefer Prefer 60",
        "pgbouncer connection_limit"
    )]
    [InlineData(
        "postgresql://u:p@db.rds.amazonaws.com:5432/d?sslrootcert=system&connect_timeout=0",
        "VerifyFull Prefer 0",
        ""
    )]
    [InlineData(
        "postgresql://u:p@/d?host=/cloudsql/project%3Aregion%3Aname&target_session_attrs=any&gssencmode=disable",
        "Prefer Prefer 60",
        "gssencmode"
    )]
    [InlineData(
        "postgresql://u:p@h/d?sslnegotiation=direct&sslmode=require&connect_timeout=5000",
        "Require Prefer 1024",
        ""
    )]
    public void Cloud_providers_connection_strings_are_accepted_unchanged(
        string uri,
        string expectedSettings,
        string ignoredParameters
    )
    {
        var parsed = PostgresUri.Parse(uri);

        var parsedSettings = parsed.Settings;
        Assert.Equal(
            expectedSettings,
            $"{parsedSettings.SslMode} {parsedSettings.ChannelBinding} {parsedSettings.Timeout}"
        );
        Assert.Equal(ignoredParameters, string.Join(' ', parsed.IgnoredParameters));
        Assert.Null(parsedSettings.RootCertificate);
        Assert.Equal(
            uri.Contains("direct", StringComparison.Ordinal) ? SslNegotiation.Direct : SslNegotiation.Postgres,
            parsedSettings.SslNegotiation
        );
    }

    [Theory]
    [InlineData("postgresql://[::1]:5433/d", "::1", 5433)]
    [InlineData("postgresql://[fe80::1]/d", "fe80::1", 5432)]
    [InlineData("postgresql:///d?host=/run/pg&port=5444", "/run/pg", 5444)]
    [InlineData("postgresql://%2Frun%2Fpg/d", "/run/pg", 5432)]
    public void Hosts_of_every_form_are_read(string uri, string host, int port)
    {
        var settings = PostgresUri.Parse(uri).Settings;

        Assert.Equal((host, port), (settings.Host, settings.Port));
    }

    [Theory]
    [InlineData("postgresql://u@h1:1,h2,[::1]:3/d?load_balance_hosts=random", "h1:1,h2:5432,::1:3", true)]
    [InlineData("postgresql:///d?host=10.0.0.1,10.0.0.2&port=26257", "10.0.0.1:26257,10.0.0.2:26257", false)]
    [InlineData("postgresql://h1,h2/d?port=1,2", "h1:1,h2:2", false)]
    public void Multiple_hosts_and_load_balancing_are_parsed(string uri, string hosts, bool isLoadBalanced)
    {
        var parsed = PostgresUri.Parse(uri);

        Assert.Equal(hosts, string.Join(',', parsed.Hosts.Select(host => $"{host.Host}:{host.Port}")));
        Assert.Equal(isLoadBalanced, parsed.IsLoadBalanced);
        Assert.Equal(parsed.Hosts[0], (parsed.Settings.Host!, parsed.Settings.Port));
    }

    [Theory]
    [InlineData("postgresql://u:secret@h:1/d?sslmode=prefer", "postgresql://u@h:1/d?sslmode=prefer")]
    [InlineData("postgresql://u:secret:@se@h/d", "postgresql://u@h/d")]
    [InlineData(
        "postgresql://u@h/d?password=secret&sslmode=disable&sslpassword=secret",
        "postgresql://u@h/d?sslmode=disable"
    )]
    [InlineData("postgresql://u@h/d?pass%77ord=secret", "postgresql://u@h/d")]
    [InlineData("postgresql://h", "postgresql://h")]
    public void WithoutPassword_removes_every_password(string uri, string expected) =>
        Assert.Equal(expected, PostgresUri.Parse(uri).WithoutPassword);

    [Theory]
    [InlineData("", "begin with postgresql://")]
    [InlineData("host=h user=secret", "begin with postgresql://")]
    [InlineData("mysql://u:secret@h/d", "begin with postgresql://")]
    [InlineData("postgresql://u:secret@h:0/d", "port '0' is not a number from 1 to 65535")]
    [InlineData("postgresql://u:secret@h:x/d", "port 'x' is not a number from 1 to 65535")]
    [InlineData("postgresql://u:secret@h/d?sslmode=maybe", "sslmode 'maybe' is not disable, allow")]
    [InlineData("postgresql://u:secret@h/d?sslmode=require&sslrootcert=system", "requires sslmode=verify-full")]
    [InlineData("postgresql://u:secret@h/d?sslmode=verify-ca", "needs sslrootcert")]
    [InlineData("postgresql://u:secret@h/d?sslmode=verify-full&sslcrl=/x", "cannot check revocation lists")]
    [InlineData("postgresql://u:secret@h/d?ssl_min_protocol_version=TLSv1.3", "not supported by this command")]
    [InlineData("postgresql://u:secret@h/d?channel_binding=1", "channel_binding '1' is not disable, prefer or require")]
    [InlineData("postgresql://u:secret@h/d?ssl=1", "unknown URI parameter 'ssl'; supported parameters: host, port")]
    [InlineData("postgresql://u:secret@h1,h2,h3/d?port=1,2", "has 2 ports for 3 hosts")]
    [InlineData("postgresql://u:secret@h1,/d", "has an empty host name")]
    [InlineData(
        "postgresql://u:secret@h1,h2/d?load_balance_hosts=yes",
        "load_balance_hosts 'yes' is not disable or random"
    )]
    [InlineData("postgresql://u:secret%zz@h/d", "'%' in the URI must be followed by two hexadecimal digits")]
    [InlineData("postgresql://u:secret@[::1/d", "missing ']'")]
    [InlineData("postgresql://u:secret@h/d?keepalives_count=200", "'200' is not a number from 0 to 127")]
    [InlineData("postgresql://u:secret@h1,h2/d?hostaddr=::1", "is not one IP address for each host")]
    [InlineData("postgresql://u:secret@h/d?target_session_attrs=master", "'master' is not any, read-write")]
    public void Errors_do_not_show_the_password(string uri, string expectedError)
    {
        var exception = Assert.Throws<BadInputException>(() => PostgresUri.Parse(uri));

        Assert.Contains(expectedError, exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", exception.Message, StringComparison.Ordinal);
    }
}
