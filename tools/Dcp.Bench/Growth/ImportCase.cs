using System.Globalization;
using System.Text;

namespace Dcp.Bench.Growth;

/// <summary>Times <c>dcp import</c> of an haproxy.cfg.</summary>
/// <param name="what">Names the items that the file has many of.</param>
/// <param name="make">Generates a file with the given number of items.</param>
internal sealed class ImportCase(string what, int size, Func<int, string> make) : IGrowthCase
{
    public IReadOnlyList<string> Figures { get; } = [$"import: {what}"];

    public int Size => size;

    internal static string Proxies(int count)
    {
        StringBuilder text = new("defaults\n  mode tcp\n");
        for (var i = 0; i < count; i++)
            text.Append(
                CultureInfo.InvariantCulture,
                $"frontend f{i}\n  bind 127.0.0.1:{1024 + i}\n  default_backend b{i}\nbackend b{i}\n  server s 127.0.0.1:1\n"
            );
        return text.ToString();
    }

    internal static string Servers(int count)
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
            OwnProgram.Version,
            [OwnProgram.Word, "import", "{directory}/haproxy.cfg"],
            ("haproxy.cfg", make(size))
        );
        return [await BestTime.OfCommandAsync(program, cancellation)];
    }
}
