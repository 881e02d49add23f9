using Dcp.Server.Config;

namespace Dcp.Tests.Config;

/// <summary>Mistakes that people make in configuration files: the cause is named, and nothing worse follows.</summary>
public sealed class MistakeTests
{
    private const string InlineCommentError = "a comment must be on its own line";

    [Theory]
    [InlineData("[pgbouncer]\nlogfile = dcp.log ; the log", "logfile")]
    [InlineData("[pgbouncer]\nlogfile = dcp.log # the log", "logfile")]
    [InlineData("[pgbouncer]\npool_mode = transaction ; fast", "pool_mode")]
    [InlineData("[pgbouncer]\nlisten_port = 6432\t;the port", "listen_port")]
    [InlineData("[pgbouncer]\npool_mode = session // slow", "pool_mode")]
    [InlineData("[pgbouncer]\npool_mode = session -- slow", "pool_mode")]
    [InlineData("[users]\nanna = pool_size=3 ; few", "\"anna\"")]
    [InlineData("[databases]\nb = host=b # other", "\"b\"")]
    [InlineData("[web]\nlisten = 127.0.0.1:8404 ; the page", "listen")]
    [InlineData(
        "[frontend in]\ntimeout_client = 1h\ntimeout_connect = 5s\ntimeout_server = 1h\nbind = 127.0.0.1:5433 ; in\nserver a = 127.0.0.1:5432",
        "bind"
    )]
    [InlineData(
        "[frontend in]\ntimeout_client = 1h\ntimeout_connect = 5s\ntimeout_server = 1h\nbind = 127.0.0.1:5433\nserver a = 127.0.0.1:5432 check ; out",
        "server a"
    )]
    [InlineData("[metrics]\notlp_endpoint = http://127.0.0.1:4318 # there", "otlp_endpoint")]
    [InlineData("[cluster]\nnode ha1 = 10.0.0.1 ; left", "node ha1")]
    public void A_trailing_comment_is_reported_alike_in_every_section(string text, string name)
    {
        var problem = Assert.Single(
            ConfigText
                .Load($"[databases]\na = host=a user=u\n[pgbouncer]\n{ConfigText.MinimalSettings}\n{text}\n")
                .Problems
        );

        Assert.EndsWith($"{name}: {InlineCommentError}", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_trailing_comment_does_not_become_part_of_the_value()
    {
        var (config, _) = ConfigText.Load(
            """
            [databases]
            a = host=a
            [pgbouncer]
            admin_users = admin # not the boss
            stats_users = ; nobody
            logfile = dcp.log ; the log
            """
        );

        Assert.Equal(["admin"], config!.Pooler.AdminUsers.Names);
        Assert.Empty(config.Pooler.StatsUsers.Names);
        Assert.Equal("dcp.log", config.Pooler.LogFile);
    }

    [Theory]
    [InlineData("viewer ; password as in auth_file")]
    [InlineData("viewer secret # of Ben")]
    public void A_trailing_comment_is_not_taken_as_a_web_password(string value)
    {
        var (config, problems) = ConfigText.Load(
            $"[databases]\na = host=a\n[web]\nlisten = 127.0.0.1:1\nuser ben = {value}\n"
        );

        Assert.Empty(config!.Web!.Users);
        Assert.Contains(problems, problem => problem.Contains(InlineCommentError, StringComparison.Ordinal));
        Assert.DoesNotContain(problems, problem => problem.Contains("Ben", StringComparison.Ordinal));
    }

    [Fact]
    public void Semicolons_in_sql_and_messages_are_no_comments()
    {
        var config = ConfigText.LoadValid(
            """
            [databases]
            a = host=a user=u password='a ; b' connect_query='select 1 ; select 2'
            [pgbouncer]
            auth_type = any
            server_check_query = select 1 ; select 2
            login_notify_message = No. 1 # of all
            """
        );

        Assert.Equal("select 1 ; select 2", config.Pooler.ServerCheckQuery);
        Assert.Equal("No. 1 # of all", config.Pooler.LoginNotifyMessage);
        Assert.Equal("a ; b", config.Databases["a"].Password!.Text);
    }

    [Theory]
    [InlineData("pool_mode = \"session\"")]
    [InlineData("pool_mode = 'session'")]
    public void Quotes_around_a_setting_are_stripped(string line)
    {
        var (config, problems) = ConfigText.Load(
            $"[databases]\na = host=a user=u\n[pgbouncer]\n{ConfigText.MinimalSettings}\n{line}\n"
        );

        Assert.Equal(["t.ini:5: warning: pool_mode: remove the quotes around the value"], problems);
        Assert.Equal(PoolMode.Session, config!.Pooler.PoolMode);
    }

    [Theory]
    [InlineData("host=127.0.0.1:5432", "host must not include a port; use port=5432")]
    [InlineData("host=[::1]:5432", "host must not include a port; use port=5432")]
    [InlineData("host=postgresql://db/app", "host must be a host name or an address, not a URL")]
    [InlineData(
        "host=a password=\"secret\"",
        "the double quotes become part of the password; use single quotes instead"
    )]
    public void A_malformed_host_or_password_in_an_entry_is_reported(string entry, string expected)
    {
        var problem = ConfigText.LoadSingleProblem(
            $"[databases]\na = user=u {entry}\n[pgbouncer]\n{ConfigText.MinimalSettings}\n"
        );

        Assert.Contains(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("host=::1")]
    [InlineData("host=/var/run/a:1")]
    [InlineData("host=db.example.org,10.0.0.1 port=1")]
    public void Hosts_without_a_port_in_them_are_fine(string entry) =>
        ConfigText.LoadValid($"[databases]\na = user=u {entry}\n[pgbouncer]\n{ConfigText.MinimalSettings}\n");

    [Theory]
    [InlineData(
        "[databases]\na = host=b prot=5432\n",
        "t.ini:2: error: \"a\": unknown key \"prot\"; did you mean \"port\"?"
    )]
    [InlineData("", "t.ini: error: the file contains no settings; add [databases] and [pgbouncer] sections")]
    [InlineData(
        "; all is\n# commented out\n\n",
        "t.ini: error: the file contains no settings; add [databases] and [pgbouncer] sections"
    )]
    public void Only_the_cause_is_reported(string text, string expected) =>
        Assert.Equal(
            expected,
            ConfigText.Load(text).Problems.First(problem => problem.Contains("error", StringComparison.Ordinal))
        );

    [Fact]
    public void A_mistyped_section_is_the_only_problem() =>
        Assert.Contains(
            "unknown section [pgbounce]; did you mean \"pgbouncer\"?",
            ConfigText.LoadSingleProblem("[databases]\na = host=a\n[pgbounce]\nauth_file = users.txt\n"),
            StringComparison.Ordinal
        );
}
