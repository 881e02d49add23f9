using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>The ways do what they are there for: a way that leaves nothing would prove nothing.</summary>
public sealed class WayTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Each_way_leaves_a_setting_and_a_lock_behind()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(Shop.Schema + Shop.Nameless);
        using var client = await RawClient.LogInAsync(postgres.Port, database, Users.Trust);
        var fresh = await Look.TakeAsync(client, 0);
        List<string> idle = [];
        foreach (var way in Way.All)
        {
            foreach (var leaving in Leaving.Samples.Where(leaving => leaving.Setting is not null || !way.SettingsOnly))
            {
                var answer = await client.AskAsync(Telling.Simply(way, leaving, Leaving.All.IndexOf(leaving)));
                var look = await Look.TakeAsync(client, 0);
                var mark = leaving.Setting is null ? "advisory lock" : $"{leaving.Setting} = ";
                if (!look.Against(fresh).Contains(mark, StringComparison.Ordinal))
                    idle.Add($"{way}, {leaving.Sql}: {string.Join(", ", answer)}");
                Assert.Empty(await client.AskAsync("discard all"));
            }
        }

        // Settings that no module has defined are not in the list that is updated.
        Assert.Equal(["update_pg_settings, set hidden.tenant = 'acme': "], idle);
    }
}
