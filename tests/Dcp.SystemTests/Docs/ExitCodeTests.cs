using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Docs;

public sealed partial class ExitCodeTests
{
    /// <summary>The database of running.ini is down, and no dcp runs with stopped.ini.</summary>
    [Fact]
    public async Task Each_example_in_the_manual_exits_with_its_code()
    {
        PoolerConfig config = new();
        config.Databases["app"] = $"host=127.0.0.1 port={Ports.Reserve()} user=app check=tcp";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForProblemAsync("database");
        var running = Directory.GetFiles(pooler.Directory, "*.ini").Single();
        Dictionary<string, string> files = new()
        {
            ["running.ini"] = running,
            ["stopped.ini"] = Path.Combine(pooler.Directory, "stopped"),
            ["invalid.ini"] = Path.Combine(pooler.Directory, "invalid"),
        };
        var text = await File.ReadAllTextAsync(running);
        await File.WriteAllTextAsync(
            files["stopped.ini"],
            text.Replace($"{pooler.Port}", $"{Ports.Reserve()}", StringComparison.Ordinal)
        );
        await File.WriteAllTextAsync(files["invalid.ini"], "[pgbouncer]\npool_mode = none\n");
        var rows = RowPattern().Matches(await File.ReadAllTextAsync(Path.Combine(DcpBinary.Root, "docs/console.md")));

        Assert.Equal(["0", "1", "2", "3", "4"], rows.Select(row => row.Groups["code"].Value).Distinct());
        foreach (Match row in rows)
        {
            var arguments = row.Groups["arguments"].Value;
            var result = await Tool.RunAsync(
                await DcpBinary.GetPathAsync(),
                arguments.Split(' ').Select(word => files.GetValueOrDefault(word, word))
            );
            Assert.True(
                result.ExitCode == int.Parse(row.Groups["code"].Value, CultureInfo.InvariantCulture),
                $"dcp {arguments} exited with {result.ExitCode}: {result.Error}"
            );
        }
    }

    [GeneratedRegex(@"^\| (?<code>\d) \|.*\| `dcp (?<arguments>[^`]+)` \|$", RegexOptions.Multiline)]
    private static partial Regex RowPattern();
}
