namespace Dcp.Tests.Config;

/// <summary>Mistakes in a first configuration, which would otherwise show only when a client connects.</summary>
public sealed class FirstMistakeTests
{
    [Theory]
    [InlineData("", "pool_size = 5", "did you mean \"default_pool_size\"?")]
    [InlineData("", "max_connections = 5", "did you mean \"max_client_conn\"?")]
    [InlineData("", "sslmode = require", "did you mean \"server_tls_sslmode\"?")]
    [InlineData("sslmode=require", "", "unknown key \"sslmode\"; set server_tls_sslmode in [pgbouncer]")]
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
