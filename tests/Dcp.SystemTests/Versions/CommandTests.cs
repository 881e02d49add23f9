using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>A new version's command may leave state, or promise something about the next transaction.</summary>
public sealed class CommandTests(PostgresVersions versions)
{
    /// <summary>A unit test checks that dcp has classified each command of this list.</summary>
    private const string ListPath = "tests/Dcp.Tests/Sql/commands.txt";

    [Theory]
    [MemberData(nameof(PostgresVersions.Selected), MemberType = typeof(PostgresVersions))]
    public async Task Every_command_in_the_help_of_psql_is_classified(int version)
    {
        const string Heading = "Command:";
        var server = await versions.GetAsync(version);
        var help = await Tool.RunAsync(
            Path.Combine(PostgresVersions.GetProgramDirectory(version), "psql"),
            ["-X", "-c", @"\help *", $"host=127.0.0.1 port={server.Port} dbname=app user={Users.Trust}"],
            environment: new Dictionary<string, string> { ["LC_ALL"] = "C" }
        );
        string[] commands =
        [
            .. from line in help.EnsureSuccess().Lines
            where line.StartsWith(Heading, StringComparison.Ordinal)
            select line[Heading.Length..].Trim(),
        ];

        Assert.Contains("SELECT", commands);
        Assert.Empty(commands.Except(File.ReadLines(Path.Combine(DcpBinary.Root, ListPath))));
    }

    [Theory]
    [MemberData(nameof(PostgresVersions.ForLongTests), MemberType = typeof(PostgresVersions))]
    public async Task The_lock_of_an_index_function_stays_with_the_client_that_rewrites_its_table(int version) =>
        await Scenario.AssertLikeDirectAsync(
            await versions.GetAsync(version),
            $"""
            admin: create function locked(id int) returns int immutable language plpgsql as 'begin perform pg_advisory_lock_shared(id); return id; end'
            admin: create table jobs as select 1 as id; create index on jobs (locked(id))
            root: {(version >= 19 ? "repack" : "vacuum full")} jobs
            root disconnects
            root: select count(*) from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()
            """
        );
}
