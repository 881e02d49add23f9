namespace Dcp.Tests.Config;

/// <summary>Mistakes in a first configuration, which would otherwise show only when a client connects.</summary>
public sealed class FirstMistakeTests
{
    [Theory]
    [InlineData("", "pool_size = 5", "did you mean \"default_pool_size\"?")]
    [InlineData("", "max_connections = 5", "did you mean \"max_client_conn\"?")]
    [InlineData("", "sslmode = require", "did you mean \"server_tls_sslmode\"?")]
    [InlineData(
        "sslmode=require",
        "",
        "unknown key \"sslmode\"; set server_tls_sslmode in [pgbouncer] or in an entry of [databases]"
    )]
    public void A_setting_name_from_another_program_gets_a_suggestion(
        string entryOption,
        string setting,
        string advice
    ) =>
        Assert.EndsWith(
            advice,
            Assert.Single(LoadProblems($"a = host=db user=u {entryOption}", setting)),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("[databases]\na = query_timeout=5", "set query_timeout in [pgbouncer] or in an entry of [users]")]
    [InlineData("[databases]\na = default_pool_size=5", "in [pgbouncer], or pool_size in an entry of [databases]")]
    [InlineData("[databases]\nmax_client_conn = 5", "not an entry of [databases]; set max_client_conn in [pgbouncer]")]
    [InlineData("[users]\na = min_pool_size=5", "set min_pool_size in [pgbouncer] or in an entry of [databases]")]
    [InlineData("retry_transactions = 3", "in an entry of [databases] or in an entry of [users]")]
    [InlineData("otlp_interval = 3", "set otlp_interval in [metrics]")]
    [InlineData("[web]\nlisten = 127.0.0.1:1\nlog_stats = 0", "set log_stats in [pgbouncer]")]
    [InlineData(
        "[frontend f]\nbind = *:1\nserver s = db:1\ntimeout_client = 1\nweight = 2",
        "set weight on a frontend's server line"
    )]
    public void A_setting_in_the_wrong_section_is_pointed_to_the_right_one(string lines, string advice) =>
        Assert.EndsWith(advice, Assert.Single(LoadProblems("b = user=u", lines)), StringComparison.Ordinal);

    [Theory]
    [InlineData("[databases]\na = user=u check=tcp inter=2", 1)]
    [InlineData("[databases]\na = user=u check=tcp inter=2ms", 0)]
    [InlineData("[databases]\na = user=u check=tcp inter=2000", 0)]
    [InlineData("[databases]\na = host=x,y user=u max_lag=2", 1)]
    [InlineData("[frontend f]\nbind = *:1\nserver s = db:1 check inter=2", 1)]
    [InlineData("tcp_user_timeout = 2", 1)]
    public void A_few_milliseconds_without_a_unit_cause_a_warning(string lines, int warningCount) =>
        Assert.Equal(
            warningCount,
            LoadProblems("b = user=u", lines)
                .Count(text => text.Contains("means 2 milliseconds", StringComparison.Ordinal))
        );

    [Theory]
    [InlineData("a = host=127.0.0.1 port=6432 user=u", "127.0.0.1", 1)]
    [InlineData("* = host=localhost port=6432 user=u", "*", 1)]
    [InlineData("a = host=::1 port=6432 user=u dbname=b\nb = host=::1 port=6432 user=u dbname=a", "::", 2)]
    [InlineData("a = host=127.0.0.1 port=6432 user=u dbname=b\nb = host=db user=u", "127.0.0.1", 0)]
    [InlineData("a = host=127.0.0.2 port=6432 user=u", "127.0.0.1", 0)]
    [InlineData("a = host=db port=6432 user=u", "*", 0)]
    [InlineData("a = host=127.0.0.1 user=u", "*", 0)]
    public void An_entry_that_leads_back_to_itself_is_reported(string entries, string address, int loopCount) =>
        Assert.Equal(
            loopCount,
            LoadProblems(entries, $"listen_addr = {address}")
                .Count(text => text.Contains("connect to itself", StringComparison.Ordinal))
        );

    [Theory]
    [InlineData("a = host=db\nb = host=db", 1)]
    [InlineData("a = host=db user=dcp_auth password=x", 0)]
    [InlineData("a = host=/run/postgresql", 0)]
    public void An_auth_user_without_a_password_is_reported_once(string entries, int warningCount) =>
        Assert.Equal(
            warningCount,
            LoadProblems(entries, "auth_user = dcp_auth")
                .Count(text => text.Contains("no password for auth_user \"dcp_auth\"", StringComparison.Ordinal))
        );

    private static string[] LoadProblems(string entries, string setting) =>
        ConfigText.Load($"[databases]\n{entries}\n[pgbouncer]\n{ConfigText.MinimalSettings}\n{setting}\n").Problems;
}
