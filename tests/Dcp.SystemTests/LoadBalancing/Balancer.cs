using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// One of the two compared load balancers: its ports, its log, and its statistics, which both have in HAProxy's format.
/// </summary>
internal sealed partial class Balancer(
    string name,
    IReadOnlyDictionary<string, int> ports,
    int statsPort,
    Func<string> readLog,
    IAsyncDisposable process
) : IAsyncDisposable
{
    internal int this[string portName] => ports[portName];

    internal string Log => readLog();

    /// <summary>
    /// The server and the termination state of one of our connections, from the log: <c>in/one cD</c>. Waits until it
    /// is written.
    /// </summary>
    /// <param name="clientPort">The client's own port.</param>
    internal async Task<string> GetTerminationAsync(int clientPort)
    {
        Regex linePattern = new($@"127\.0\.0\.1:{clientPort} \[[^\]]*\] \S+ (\S+) \S+ \S+ (\S\S) ");
        await Eventually.TrueAsync(() => linePattern.IsMatch(Log), () => $"{name}, client port {clientPort}:\n{Log}");
        var match = linePattern.Match(Log);
        return $"{match.Groups[1].Value} {match.Groups[2].Value}";
    }

    /// <summary>
    /// The statistics of the proxies, once they meet a condition: rows by <c>proxy/server</c>, cells by column.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>>> GetStatsAsync(
        Predicate<IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>>>? until = null
    )
    {
        using HttpClient http = new();
        var lastCsv = "";
        return await Eventually.MatchAsync(ReadAsync, until ?? (_ => true), () => $"{name}:\n{lastCsv}\n{Log}");

        async Task<IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>>> ReadAsync()
        {
            lastCsv = await http.GetStringAsync(
                $"http://127.0.0.1:{statsPort}/;csv",
                TestContext.Current.CancellationToken
            );
            var lines = lastCsv.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            var columns = lines[0][2..].TrimEnd(',').Split(',');
            return lines
                .Skip(1)
                .Select(SplitCells)
                .ToDictionary(
                    cells => $"{cells[0]}/{cells[1]}",
                    cells =>
                        (IReadOnlyDictionary<string, string>)
                            columns
                                .Select((column, i) => (column, cells[i]))
                                .ToDictionary(cell => cell.column, cell => cell.Item2)
                );
        }
    }

    /// <summary>Waits until a server's state is this one: <c>UP</c>, <c>DOWN</c>.</summary>
    internal Task WaitForStatusAsync(string server, string status) =>
        GetStatsAsync(rows => rows[server]["status"] == status);

    public ValueTask DisposeAsync() => process.DisposeAsync();

    public override string ToString() => name;

    private static string[] SplitCells(string line) =>
        [
            .. CellRegex()
                .Matches(line)
                .Select(match =>
                    TrimRunningCheckStar(match.Groups[1].Success ? match.Groups[1].Value : match.Groups[2].Value)
                ),
        ];

    /// <summary>HAProxy puts a star before a check's last result while the next check is under way.</summary>
    private static string TrimRunningCheckStar(string cell) =>
        cell.StartsWith("* ", StringComparison.Ordinal) ? cell[2..] : cell;

    [GeneratedRegex("(?:\"((?:[^\"]|\"\")*)\"|([^,]*))(?:,|$)")]
    private static partial Regex CellRegex();
}
