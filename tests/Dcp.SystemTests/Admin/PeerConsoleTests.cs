using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary>
/// Compares the console with that of the distribution's PgBouncer, which is an older version: all its columns exist in
/// dcp, in the same order and with the same types.
/// </summary>
public sealed class PeerConsoleTests(PostgresFixture postgres)
{
    private static readonly string[] s_showSubjects =
    [
        "CLIENTS",
        "SERVERS",
        "SOCKETS",
        "ACTIVE_SOCKETS",
        "POOLS",
        "DATABASES",
        "USERS",
        "LISTS",
        "STATS",
        "STATS_TOTALS",
        "STATS_AVERAGES",
        "TOTALS",
        "CONFIG",
        "MEM",
        "VERSION",
        "DNS_HOSTS",
        "DNS_ZONES",
        "FDS",
    ];

    private static readonly string[] s_invalidCommands =
    [
        "SHOW NONSENSE",
        "NONSENSE",
        "SHOW",
        "SELECT 1",
        "SELECT nonsense",
        "PAUSE nowhere",
        "RESUME nowhere",
        "RESUME",
        "KILL nowhere",
        "DISABLE nowhere",
        "ENABLE nowhere",
        "RECONNECT nowhere",
        "WAIT_CLOSE nowhere",
        "DISABLE",
        "ENABLE",
        "SET",
        "SET nonsense",
        "SET nonsense = 1",
        "SET default_pool_size = x",
        "SHOW POOLS; SHOW CLIENTS",
        "SHOW \"POOLS",
        "SHOW POOLS WITH MORE",
        "SHUTDOWN SOMETIME",
        "RELOAD now",
        "PAUSE pgbouncer",
        ";",
        "",
    ];

    [Fact]
    public async Task Every_PgBouncer_column_exists_with_the_same_order_and_type()
    {
        await using var dcp = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var pgBouncer = await PgBouncerProcess.StartAsync(PoolerConfig.For(postgres.Server));
        using var dcpConsole = await RawConsoleClient.OpenAsync(dcp);
        using var pgBouncerConsole = await RawConsoleClient.OpenAsync(pgBouncer);
        List<string> differences = [];
        foreach (var subject in s_showSubjects)
        {
            var (dcpResponse, pgBouncerResponse) = (
                await dcpConsole.QueryAsync($"SHOW {subject}"),
                await pgBouncerConsole.QueryAsync($"SHOW {subject}")
            );
            if (dcpResponse[^1] != pgBouncerResponse[^1])
                differences.Add($"{subject}: {dcpResponse[^1]} instead of {pgBouncerResponse[^1]}");
            if (pgBouncerResponse.Count == 1)
                continue;

            // Columns that have been renamed since then are compared by their new names.
            Queue<string> expected = new(
                pgBouncerResponse[0].Replace("reserve_pool:", "reserve_pool_size:", StringComparison.Ordinal).Split(' ')
            );
            foreach (var column in dcpResponse[0].Split(' '))
            {
                if (expected.TryPeek(out var next) && next == column)
                    expected.Dequeue();
            }

            if (expected.Count > 0)
                differences.Add($"{subject}: {string.Join(' ', expected)} missing or elsewhere in {dcpResponse[0]}");
        }

        Assert.Empty(differences);
    }

    [Fact]
    public async Task Invalid_commands_get_PgBouncer_s_error_messages()
    {
        await using var dcp = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var pgBouncer = await PgBouncerProcess.StartAsync(PoolerConfig.For(postgres.Server));
        List<string> differences = [];
        foreach (var invalidCommand in s_invalidCommands)
        {
            using var dcpConsole = await RawConsoleClient.OpenAsync(dcp);
            using var pgBouncerConsole = await RawConsoleClient.OpenAsync(pgBouncer);
            var (dcpResponse, pgBouncerResponse) = (
                string.Join(", ", await dcpConsole.QueryAsync(invalidCommand)),
                string.Join(", ", await pgBouncerConsole.QueryAsync(invalidCommand))
            );
            if (dcpResponse != pgBouncerResponse)
                differences.Add($"{invalidCommand}\n  ours:   {dcpResponse}\n  theirs: {pgBouncerResponse}");
        }

        Assert.Empty(differences);
    }
}
