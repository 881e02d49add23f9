using System.Text.Json;

namespace Dcp.Tests.Web;

/// <summary><c>/api/statements</c>, for the page and for programs.</summary>
public sealed class StatementsRouteTests
{
    [Fact]
    public async Task The_most_expensive_statements_are_given_as_JSON()
    {
        await using var web = await WebHarness.StartAsync(extraConfig: "track_statements = 1");
        var client = web.Harness.Connect("a", "app");
        client.Query("SELECT 'secret'");
        client.Query("SELECT 'other'");
        var pendingRequest = web.GetAsync("/api/statements");
        while (!pendingRequest.IsCompleted)
        {
            web.Harness.Transport.Run();
            await Task.Yield();
        }

        using var response = JsonDocument.Parse((await pendingRequest).Body);
        Assert.True(response.RootElement.GetProperty("on").GetBoolean());
        var statement = Assert.Single(response.RootElement.GetProperty("statements").EnumerateArray());
        Assert.Equal("select ?", statement.GetProperty("statement").GetString());
        Assert.Equal("app", statement.GetProperty("database").GetString());
        Assert.Equal(2, statement.GetProperty("calls").GetInt32());
    }
}
