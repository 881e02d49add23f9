using System.Globalization;
using System.Text;

namespace Dcp.Bench.Growth;

/// <summary>Times <c>dcp import</c> of an haproxy.cfg.</summary>
/// <param name="itemName">Names the items that the file has many of.</param>
/// <param name="generate">Generates a file with the given number of items.</param>
internal sealed class ImportCase(string itemName, int size, Func<int, string> generate) : IGrowthCase
{
    public IReadOnlyList<string> MetricNames { get; } = [$"import: {itemName}"];

    public int BaseSize => size;

    internal static string GenerateProxies(int count)
    {
        StringBuilder text = new("defaults\n  mode tcp\n");
        for (var i = 0; i < count; i++)
            text.Append(
                CultureInfo.InvariantCulture,
                $"frontend f{i}\n  bind 127.0.0.1:{1024 + i}\n  default_backend b{i}\nbackend b{i}\n  server s 127.0.0.1:1\n"
            );
        return text.ToString();
    }

    internal static string GenerateServers(int count)
    {
        StringBuilder text = new("defaults\n  mode tcp\nlisten all\n  bind 127.0.0.1:1024\n");
        for (var i = 0; i < count; i++)
            text.Append(CultureInfo.InvariantCulture, $"  server s{i} 127.0.0.1:1\n");
        return text.ToString();
    }

    public async Task<double[]> MeasureAsync(int size, CancellationToken cancellation)
    {
        BenchProgram program = new(
            "dcp",
            DcpExecutable.Version,
            [DcpExecutable.Placeholder, "import", "{directory}/haproxy.cfg"],
            ("haproxy.cfg", generate(size))
        );
        return [await BestTime.MeasureCommandAsync(program, cancellation)];
    }
}
