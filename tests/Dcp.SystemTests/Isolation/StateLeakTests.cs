using System.Globalization;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// A client must find the same state on a server as after a new login, plus its own changes. A case has the name of its
/// vector and a number; <c>DCP_ISOLATION_CASE=trigger/17</c> runs only that one.
/// </summary>
[Collection(nameof(IsolationFixture))]
[Trait("Category", "Smoke")]
public sealed class StateLeakTests(IsolationFixture rootFixture)
{
    private static readonly string[]? s_selectedCase = Environment
        .GetEnvironmentVariable("DCP_ISOLATION_CASE")
        ?.Split('/');

    public static TheoryData<string> Vectors =>
        [
            .. LeakVector
                .All.Select(vector => vector.Name)
                .Where(vectorName => s_selectedCase is null || s_selectedCase[0] == vectorName),
        ];

    /// <summary>The plainest form: one message, and the client leaves. Random cases cover all other forms.</summary>
    [Theory]
    [MemberData(nameof(Vectors))]
    public async Task Built_in_settings_custom_settings_and_locks_do_not_leak(string vectorName)
    {
        var vector = LeakVector.All.Single(vector => vector.Name == vectorName);
        var fixture = await rootFixture.GetForVectorAsync(vector);
        List<string> differences = [];
        foreach (
            var sample in StateKind.Samples.Where(sample => sample.SettingName is not null || !vector.SettingsOnly)
        )
        {
            var i = StateKind.All.IndexOf(sample);
            // Only hidden statements keep the setting's name: no pooler may learn it from a statement.
            var kind =
                !vector.HasHiddenEffect && sample.IsCustom
                    ? StateKind.Set(fixture.NextCustomName(), sample.Value)
                    : sample;
            await using (var client = await fixture.ConnectAsync(Users.Trust))
            {
                Assert.Equal("", await client.SendToBothAsync(SendMode.CreateSimple(vector, kind, i)));
                await client.Pooled.TerminateAsync();
            }

            using var newClient = await fixture.ConnectNewClientAsync(Users.Trust);
            var difference = (await ObservedSession.CaptureAsync(newClient, fixture.CustomNameCount)).Diff(
                fixture.GetFreshSession(Users.Trust)
            );
            if (difference.Length == 0)
                continue;
            differences.Add($"{vector.GetSql(kind, i)}, which does: {kind.Sql}\n{difference}");
            await fixture.ReplaceConnectionsAsync();
        }

        differences.AddRange(fixture.DrainAuditFindings());
        Assert.True(differences.Count == 0, $"The next client sees, after\n{string.Join('\n', differences)}");
    }

    [Theory]
    [MemberData(nameof(Vectors))]
    public async Task Session_state_reaches_no_other_client(string vectorName)
    {
        var vector = LeakVector.All.Single(vector => vector.Name == vectorName);
        var fixture = await rootFixture.GetForVectorAsync(vector);
        var failures = s_selectedCase is null
            ? await fixture.RunCasesAsync(vector, 0, Effort.Scale(vector.CaseCount))
            : await fixture.RunCasesAsync(vector, int.Parse(s_selectedCase[1], CultureInfo.InvariantCulture), 1);
        Assert.True(failures.Length == 0, failures);
    }
}
