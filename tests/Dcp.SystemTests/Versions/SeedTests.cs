using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>dcp finds a seed by running the database's generator backward, and that depends on the version.</summary>
public sealed class SeedTests
{
    private const string CreateSql = "admin: create or replace function shuffle() returns void language plpgsql as";

    [Theory]
    [MemberData(nameof(PostgresVersions.Selected), MemberType = typeof(PostgresVersions))]
    public async Task A_seed_follows_its_client_whichever_code_has_set_it(int version)
    {
        await using var server = await PostgresServer.StartAsync(
            new() { ProgramDirectory = PostgresVersions.GetProgramDirectory(version) }
        );
        string[] seeds =
        [
            "0",
            "1",
            "-1",
            "1e-300",
            .. Enumerable.Range(1, 200).Select(n => $"sin({n}) / {1 + (n % 7)}"),
        ];
        await Scenario.AssertLikeDirectAsync(
            server,
            $"""
            {CreateSql} 'begin end'
            a: select shuffle()
            {CreateSql} 'begin perform setseed(0.3); end'
            {Draw("shuffle()")}
            {Draw("shuffle()")}
            {CreateSql} 'begin end'
            a: select shuffle()
            {CreateSql} 'begin perform setseed(-1 / 3.0); end'
            {Draw("shuffle()")}
            {string.Join('\n', seeds.Select(seed => Draw($"setseed({seed})")))}
            """
        );

        static string Draw(string call) => $"a: select {call}\nb: select random() < 1\na: select random(), random()";
    }
}
