using Dcp.SystemTests.Support;
using Dcp.Workload;

namespace Dcp.SystemTests.Workload.Train;

/// <summary>Verification of data with deliberate errors.</summary>
public sealed class TrainVerifyTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData(
        "every event that was added is in events_text or in events_text_archive",
        3,
        "delete from events_text where id in (select id from events_text limit 3)"
    )]
    [InlineData(
        "no event appears more than once in events_text and events_text_archive",
        2,
        """
            insert into events_text_archive (id, payload, event_type, authority_id, created_at, train_id)
            select id, payload, event_type, authority_id, created_at, train_id from events_text limit 2
            """
    )]
    [InlineData(
        "every event is recorded in the ledger",
        1,
        """
            with e as (
                insert into events_text (payload, event_type, authority_id) values ('{}', 'DISPATCH_NOTE', gen_random_uuid()) returning id)
            insert into events_text_status select id, 'PENDING' from e
            """
    )]
    [InlineData(
        "no event was added twice",
        40,
        "insert into events_text_ledger (event_ids) select event_ids from events_text_ledger"
    )]
    [InlineData(
        "every event in events_text has exactly one status",
        7,
        "delete from events_text_status where event_id in (select event_id from events_text_status limit 7)"
    )]
    [InlineData(
        "every event in events_text has exactly one status",
        1,
        """
            alter table events_text_status drop constraint events_text_status_pkey;
            insert into events_text_status select * from events_text_status limit 1
            """
    )]
    [InlineData(
        "every status belongs to an event in events_text",
        1,
        """
            alter table events_text_status drop constraint events_text_status_event_id_fkey;
            insert into events_text_status (event_id, status) values (gen_random_uuid(), 'FAILED')
            """
    )]
    [InlineData(
        "every status is one of PENDING, PROCESSING, COMPLETE, FAILED",
        1,
        """
            alter table events_text_status drop constraint events_text_status_status_check;
            update events_text_status set status = 'LOST' where event_id = (select event_id from events_text_status limit 1)
            """
    )]
    public async Task Verification_counts_and_names_damaged_rows(string invariant, int violatingRows, string damageSql)
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-text", ("events", "40"));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync(damageSql);

        var failedCheck = Assert.Single(
            await WorkloadVerification.RunAsync("train-text", uri, TestContext.Current.CancellationToken),
            c => c.ViolatingRows > 0
        );

        Assert.Equal((invariant, violatingRows), (failedCheck.Invariant, failedCheck.ViolatingRows));
        Assert.Equal(Math.Min(violatingRows, 5), failedCheck.Examples.Count);
        Assert.All(failedCheck.Examples, e => Assert.True(Guid.TryParse(e.AsSpan(0, 36), out _), e));
    }

    [Fact]
    public async Task Verify_lists_its_checks_and_exits_with_4_on_a_violation()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-text", ("events", "40"));
        var intactResult = await VerifyAsync("train-text", uri);

        Assert.Equal(0, intactResult.ExitCode);
        Assert.Contains(
            "ok: every event that was added is in events_text or in events_text_archive (40 checked)",
            intactResult.Output,
            StringComparison.Ordinal
        );

        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        var id = await connection.ScalarAsync(
            "delete from events_text where id = (select id from events_text limit 1) returning id::text"
        );
        var brokenResult = await VerifyAsync("train-text", uri);

        Assert.Equal(4, brokenResult.ExitCode);
        Assert.Contains(
            $"WRONG: every event that was added is in events_text or in events_text_archive: violated by 1 of 40: {id}",
            brokenResult.Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "dcp: train-text: 1 of 7 checks found a violation",
            brokenResult.Error,
            StringComparison.Ordinal
        );
        Assert.Contains("ok: no event was added twice (40 checked)", brokenResult.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "unknown workload 'nope'", "nope")]
    [InlineData(3, "run 'dcp workload init train-jsonb' to create the tables", "train-jsonb")]
    public async Task A_verification_that_cannot_run_is_not_a_violation(
        int exitCode,
        string expectedError,
        string workload
    )
    {
        var result = await VerifyAsync(workload, FlightsFixture.GetUri(postgres.Port, "postgres"));

        Assert.Contains(expectedError, result.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, result.ExitCode);
    }

    private static async Task<ToolResult> VerifyAsync(string workload, string uri) =>
        await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["workload", "verify", workload, "--uri", uri]);
}
