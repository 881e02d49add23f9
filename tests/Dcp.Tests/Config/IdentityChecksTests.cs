namespace Dcp.Tests.Config;

/// <summary>Settings that undermine the names that identity_setting sends.</summary>
public sealed class IdentityChecksTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("user=u", "transaction_state = ignore", true)]
    [InlineData("user=u transaction_state=ignore", "", true)]
    [InlineData("user=u", "[users]\nu = transaction_state=ignore", true)]
    [InlineData("", "[users]\nanna = transaction_state=ignore", true)]
    [InlineData("user=u transaction_state=follow", "transaction_state = ignore", false)]
    [InlineData("user=u", "", false)]
    public void Ignored_session_state_gets_a_warning(string entryOptions, string extraSettings, bool warns) =>
        Assert.Equal(warns, HasWarning(entryOptions, extraSettings, "not reliable with transaction_state = ignore"));

    [Theory]
    [InlineData("trust", true)]
    [InlineData("scram-sha-256", false)]
    public void A_rule_that_trusts_gets_a_warning(string method, bool warns)
    {
        var hbaFile = _folder.Write("hba", $"host all all all {method}\n");

        Assert.Equal(warns, HasWarning("user=u", $"auth_type = hba\nauth_hba_file = {hbaFile}", "a trust rule"));
    }

    private bool HasWarning(string entryOptions, string extraSettings, string text)
    {
        var keyFile = _folder.Write("key", new string('a', 64));
        var (config, problems) = ConfigText.Load(
            $"[databases]\nd = host=x identity_setting=app.user identity_key_file={keyFile} {entryOptions}\n"
                + $"[pgbouncer]\npool_mode = transaction\n{extraSettings}\n"
        );

        Assert.True(config is not null, string.Join('\n', problems));
        return problems.Any(problem => problem.Contains(text, StringComparison.Ordinal));
    }
}
