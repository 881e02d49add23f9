using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>Checks that each leak vector leaves state behind; otherwise it would prove nothing.</summary>
public sealed class LeakVectorTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Each_vector_leaves_a_setting_and_a_lock_behind()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync(ShopSchema.Sql + ShopSchema.ImplicitCallObjectsSql);
        using var client = await RawClient.LogInAsync(postgres.Port, database, Users.Trust);
        var freshSession = await ObservedSession.CaptureAsync(client, 0);
        List<string> ineffectiveVectors = [];
        foreach (var vector in LeakVector.All)
        {
            foreach (var kind in StateKind.Samples.Where(kind => kind.SettingName is not null || !vector.SettingsOnly))
            {
                var response = await client.QueryAsync(
                    SendMode.CreateSimple(vector, kind, StateKind.All.IndexOf(kind))
                );
                var observed = await ObservedSession.CaptureAsync(client, 0);
                var expectedText = kind.SettingName is null ? "advisory lock" : $"{kind.SettingName} = ";
                if (!observed.Diff(freshSession).Contains(expectedText, StringComparison.Ordinal))
                    ineffectiveVectors.Add($"{vector}, {kind.Sql}: {string.Join(", ", response)}");
                Assert.Empty(await client.QueryAsync("discard all"));
            }
        }

        // Custom settings are not in pg_settings, so that UPDATE has no effect.
        Assert.Equal(["update_pg_settings, set hidden.tenant = 'acme': "], ineffectiveVectors);
    }
}
