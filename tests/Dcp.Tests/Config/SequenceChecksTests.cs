namespace Dcp.Tests.Config;

public sealed class SequenceChecksTests
{
    [Theory]
    [InlineData(0, "track_sequences = always", "", "", true)]
    [InlineData(0, "", "track_sequences=always", "", true)]
    [InlineData(0, "", "", "track_sequences=always", true)]
    [InlineData(0, "", "", "", false)]
    [InlineData(0, "track_sequences = always", "pool_mode=session", "", false)]
    [InlineData(0, "track_sequences = always", "pool_mode=session", "pool_mode=transaction", true)]
    [InlineData(200, "track_sequences = always", "", "", false)]
    public void Sequence_tracking_without_statement_tracking_draws_one_warning(
        int maxStatements,
        string setting,
        string entryKeys,
        string userKeys,
        bool isWarned
    )
    {
        var (_, problems) = ConfigText.Load(
            $"""
            [pgbouncer]
            max_prepared_statements = {maxStatements}
            auth_type = any
            pool_mode = transaction
            {setting}
            [databases]
            app = host=db user=u {entryKeys}
            [users]
            u = max_user_connections=100 {userKeys}
            """
        );

        Assert.Equal(
            isWarned ? 1 : 0,
            problems.Count(problem =>
                $"{problem}".Contains(":2: warning: with max_prepared_statements = 0", StringComparison.Ordinal)
            )
        );
    }
}
