using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Terminal;

namespace Dcp.Cli.Top;

/// <summary>
/// Reads all stats from a console over one connection, which it opens again if it was lost. Used by one task at a
/// time.
/// </summary>
internal sealed class TopReader(SimpleQuerySettings consoleSettings, TimeProvider clock) : IDisposable
{
    private const string PoolsCommand = "POOLS";

    /// <summary>
    /// The same as POOLS, with the size of each pool, which a console with PgBouncer's columns leaves out.
    /// </summary>
    private const string DcpPoolsCommand = "DCP_POOLS";

    private static readonly string[] s_showCommands =
    [
        "STATE",
        DcpPoolsCommand,
        PoolsCommand,
        "STATS_TOTALS",
        "FRONTENDS",
        "TARGETS",
        "NODES",
        "PROBLEMS",
        "APPLICATIONS",
        "HOLDERS",
        "HISTOGRAMS",
        "STATEMENTS",
        "STATE_COSTS",
        "STATE_CAUSES",
    ];
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _unsupportedCommands = [];
    private SimpleQueryClient? _client;

    /// <exception cref="ExternalFailureException">The console cannot be reached, or refuses the
    /// login.</exception>
    /// <exception cref="IOException">The connection was lost.</exception>
    internal async Task<TopSample> ReadAsync(CancellationToken cancellation)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            _client ??= await ConnectAsync(cancellation);
            timeoutSource.CancelAfter(s_responseTimeout);
            Dictionary<string, IReadOnlyList<TopRow>> tables = [];
            tables["VERSION"] = await ShowAsync("VERSION", timeoutSource.Token);
            foreach (var command in s_showCommands.Where(command => !_unsupportedCommands.Contains(command)))
            {
                var tableName = command == DcpPoolsCommand ? PoolsCommand : command;
                if (tables.ContainsKey(tableName))
                    continue;
                try
                {
                    tables[tableName] = await ShowAsync(command, timeoutSource.Token);
                }
                catch (ServerErrorException)
                {
                    // The console is PgBouncer's.
                    _unsupportedCommands.Add(command);
                }
            }

            return new TopSample(clock.GetTimestamp(), tables);
        }
        catch (Exception e)
        {
            Dispose();
            if (e is OperationCanceledException && !cancellation.IsCancellationRequested)
                throw new IOException("the console is not responding", e);

            // A dcp that shuts down sends an error before it disconnects.
            if (e is ServerErrorException)
                throw new IOException(e.Message, e);
            throw;
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        _client = null;
    }

    private Task<SimpleQueryClient> ConnectAsync(CancellationToken cancellation)
    {
        _unsupportedCommands.Clear();
        return ConsoleLogin.ConnectAsync(consoleSettings, cancellation);
    }

    private async Task<IReadOnlyList<TopRow>> ShowAsync(string command, CancellationToken cancellation)
    {
        var result = await _client!.QueryAsync($"SHOW {command}", cancellation);
        var names = result.Columns.Select(column => column.Name);
        return [.. result.Rows.Select(row => new TopRow(names.Zip(row).ToDictionary()))];
    }
}
