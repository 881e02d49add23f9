using System.Text.Json;

namespace Dcp.Tests.Web;

public sealed class ActionTests
{
    [Theory]
    [InlineData("app")]
    [InlineData("")]
    public async Task A_pause_is_done_only_when_no_transaction_can_commit(string name)
    {
        await using var web = await WebHarness.StartAsync();
        var client = web.Harness.Connect("a", "app");
        client.Query("BEGIN");

        web.AdvancesDuringPause = true;
        var (status, message) = await ActAsync(web, "pause", name);
        web.AdvancesDuringPause = false;

        Assert.Equal(200, status);
        Assert.StartsWith(
            "not complete: PAUSE is waiting for 1 server connection; ",
            message,
            StringComparison.Ordinal
        );
        Assert.Equal("COMMIT", client.Query("COMMIT").Tag);
        Assert.Equal("", client.Query("SELECT 1").MessageTypes);
        Assert.Equal(409, (await ActAsync(web, "pause", name)).Status);
        Assert.Equal((200, "resume done"), await ActAsync(web, "resume", name));
        Assert.Equal("SELECT 1", client.AdvanceAndRead(TimeSpan.FromSeconds(1)).Tag);

        web.AdvancesDuringPause = true;
        Assert.Equal((200, "pause done"), await ActAsync(web, "pause", name));
    }

    [Theory]
    [InlineData("kill", "")]
    [InlineData("reconnect", "")]
    [InlineData("enable", "")]
    [InlineData("kill", "typo")]
    [InlineData("pause", "typo")]
    [InlineData("disable", "typo")]
    [InlineData("resume", "app")]
    [InlineData("kill_user", "a")]
    public async Task An_action_with_a_wrong_name_changes_nothing(string action, string name)
    {
        await using var web = await WebHarness.StartAsync(extraConfig: "[databases]\n* = host=10.0.0.1 user=app");
        var client = web.Harness.Connect("a", "app");

        Assert.Equal(409, (await ActAsync(web, action, name)).Status);
        Assert.Equal("SELECT 1", client.Query("SELECT 1").Tag);
        Assert.DoesNotContain(web.Harness.Pooler.Host.Registry.Databases, database => database.Name == "typo");
    }

    [Theory]
    [InlineData("pause")]
    [InlineData("kill")]
    public async Task A_database_can_be_stopped_while_all_are_paused(string action)
    {
        await using var web = await WebHarness.StartAsync();
        await ActAsync(web, "pause", "");

        Assert.Equal((200, $"{action} done"), await ActAsync(web, action, "app"));
        await ActAsync(web, "resume", "");
        Assert.Equal(["1", "0", "0"], web.Harness.Connect().QueryShowColumn("DATABASES", "paused"));
    }

    private static async Task<(int Status, string? Message)> ActAsync(WebHarness web, string action, string name)
    {
        var (status, body, _) = await web.SendAsync(
            HttpMethod.Post,
            "/api/action",
            new("Bearer", WebHarness.OperatorToken),
            $$"""{"action":"{{action}}","name":"{{name}}"}""",
            ("X-Dcp-Csrf", "1")
        );
        using var response = JsonDocument.Parse(body);
        return (status, response.RootElement.GetProperty("message").GetString());
    }
}
