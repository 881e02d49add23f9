using System.Globalization;

namespace Dcp.Bench;

/// <summary>A temporary directory for pgbench's script and per-thread transaction logs.</summary>
internal sealed class PgbenchFiles : IDisposable
{
    private readonly string _directory = System.IO.Directory.CreateTempSubdirectory("dcp-bench-log-").FullName;

    public string Directory => _directory;

    /// <summary>For pgbench's <c>--log-prefix</c>.</summary>
    public string LogPrefix => Path.Combine(_directory, "log");

    /// <summary>Latency percentiles and maximum, in milliseconds; null if no transaction was logged.</summary>
    public (double P50, double P99, double Max)? ReadLatencies()
    {
        List<int> microseconds =
        [
            .. System.IO.Directory.GetFiles(_directory, "log*").SelectMany(File.ReadLines).Select(ParseLatency),
        ];
        if (microseconds.Count == 0)
            return null;
        microseconds.Sort();
        return (Percentile(0.50), Percentile(0.99), Percentile(1));

        double Percentile(double fraction) =>
            microseconds[Math.Min(microseconds.Count - 1, (int)(fraction * microseconds.Count))] / 1000.0;
    }

    public void Dispose() => System.IO.Directory.Delete(_directory, recursive: true);

    // Log format: client_id transaction_no time script_no time_epoch time_us
    private static int ParseLatency(string line) => int.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture);
}
