using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Terminal;

namespace Dcp.Cli.Top;

/// <summary>
/// Reads all stats from a console over one connection, which it opens again if it was lost. Used by one task at a
/// time.
/// </summary>
internal sealed class TopReader(SimpleQuerySettings console, TimeProvider clock) : IDisposable
{
    private const string Pools = "POOLS";

    /// <summary>
    /// The same as POOLS, with the size of each pool, which a console with PgBouncer's columns leaves out.
    /// </summary>
    private const string DcpPools = "DCP_POOLS";

    private static readonly string[] s_shows =
    [
        "STATE",
        DcpPools,
        Pools,
        "STATS_TOTALS",
        "FRONTENDS",
        "TARGETS",
        "NODES",
        "PROBLEMS",
        "HOLDERS",
        "HISTOGRAMS",
        "STATEMENTS",
        "STATE_COSTS",
        "STATE_CAUSES",
    ];
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _unsupported = [];
    private SimpleQueryClient? _client;

    /// <exception cref="ExternalFailureException">The console cannot be reached, or refuses the
    /// login.</exception>
    /// <exception cref="IOException">The connection was lost.</exception>
    internal async Task<TopSample> ReadAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            _client ??= await ConnectAsync(cancellation);
            limit.CancelAfter(s_responseTimeout);
            Dictionary<string, IReadOnlyList<TopRow>> tables = [];
            tables["VERSION"] = await QueryAsync("VERSION", limit.Token);
            foreach (var show in s_shows.Where(show => !_unsupported.Contains(show)))
            {
                var table = show == DcpPools ? Pools : show;
                if (tables.ContainsKey(table))
                    continue;
                try
                {
                    tables[table] = await QueryAsync(show, limit.Token);
                }
                catch (ServerErrorException)
                {
                    // The console is PgBouncer's, or that of an older dcp.
                    _unsupported.Add(show);
                }
            }

            return new TopSample(clock.GetTimestamp(), tables);
        }
        catch (Exception e)
        {
            Dispose();
            if (e is OperationCanceledException && !cancellation.IsCancellationRequested)
                throw new IOException("the console is not responding", e);

            // The last words of a dcp that ends.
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
        _unsupported.Clear();
        return ConsoleLogin.ConnectAsync(console, cancellation);
    }

    private async Task<IReadOnlyList<TopRow>> QueryAsync(string show, CancellationToken cancellation)
    {
        var result = await _client!.QueryAsync($"SHOW {show}", cancellation);
        var names = result.Columns.Select(column => column.Name);
        return [.. result.Rows.Select(row => new TopRow(names.Zip(row).ToDictionary()))];
    }
}
