using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary><c>dcp top</c> in a pseudo terminal, and without one.</summary>
public sealed partial class TopCommandTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Top_fits_the_terminal_follows_resizes_and_restores_it()
    {
        await using var pooler = await StartAsync();
        await using var connection = await pooler.ConnectAsync();
        var output = await RunInTerminalAsync(pooler, ["env", "-u", "NO_COLOR"]);
        var parts = output.Split("\n--resized--\n");

        Assert.EndsWith("\nexit 0\n", output, StringComparison.Ordinal);
        Assert.Contains("\u001b[?1049h\u001b[?25l", parts[0], StringComparison.Ordinal);
        Assert.Contains("\u001b[?25h\u001b[?1049l", parts[1], StringComparison.Ordinal);
        Assert.Contains("\u001b[32mactive\u001b[0m", parts[0], StringComparison.Ordinal);
        Assert.All(ParseScreens(parts[0]), screen =>
            Assert.Equal((24, 80), (screen.Length, screen.Max(line => line.Length)))
        );
        var resizedScreen = ParseScreens(parts[1])[^1];
        Assert.Equal(12, resizedScreen.Length);
        Assert.All(resizedScreen, line => Assert.InRange(line.Length, 0, 50));
        Assert.Contains(ParseScreens(parts[0])[0], line => line.StartsWith("POOL ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task NO_COLOR_disables_colors()
    {
        await using var pooler = await StartAsync();

        Assert.DoesNotContain(
            "m",
            ColorCodeRegex().Match(await RunInTerminalAsync(pooler, ["env", "NO_COLOR=1"])).Value,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_once_option_prints_pools_latencies_frontends_and_targets_as_plain_text()
    {
        await using var pooler = await StartAsync();
        await using var connection = await pooler.ConnectAsync();
        var top = DcpProcess.RunAsync(["top", GetUri(pooler), "--once", "--interval", "3"]);
        while (!top.IsCompleted)
        {
            await pooler.WaitUntilIdleAsync();
            Assert.Equal("1", await connection.ScalarAsync("select 1"));
        }

        var text = (await top).EnsureSuccess().Output;

        Assert.DoesNotContain('\u001b', text);
        Assert.Matches($@"^{DcpProcess.VersionPattern}  active  ", text);
        Assert.Matches($@"app +{Users.Trust} +1 +0 +0 +[01] +[01] +20 +[\d,]+ +[\d,]+ +[01] +0 +transaction", text);
        Assert.Matches($@"\nLATENCY .*\napp +{Users.Trust} +\S+ +\S+ +\S+s +\S+s +\S+s +\S+s ", text);
        Assert.Matches(@"\npass +0 +0 .* [12]/2\n", text);
        Assert.Matches(@"\npass/two +127\.0\.0\.1:\d+ +DOWN", text);
    }

    [Fact]
    public async Task Without_a_terminal_top_suggests_the_once_option()
    {
        var result = await DcpProcess.RunAsync(["top", "host=127.0.0.1 user=x"]);

        Assert.Equal(
            (2, "dcp: stdout is not a terminal; use --once to print a snapshot\n"),
            (result.ExitCode, result.Error)
        );
    }

    private async Task<PoolerProcess> StartAsync()
    {
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend pass]
            bind = 127.0.0.1:{Ports.Reserve()}
            server one = 127.0.0.1:{postgres.Server.Port} check
            server two = 127.0.0.1:{Ports.Reserve()} check
            """;
        var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("pass/two");
        return pooler;
    }

    private static async Task<string> RunInTerminalAsync(PoolerProcess pooler, string[] commandPrefix)
    {
        var script = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Admin", "TopTerminal.py");
        var result = await Tool.RunAsync(
            "python3",
            [script, .. commandPrefix, await DcpBinary.GetPathAsync(), "top", GetUri(pooler), "--interval", "0.3"],
            environment: new Dictionary<string, string> { ["TERM"] = "xterm-256color" }
        );
        return result.EnsureSuccess().Output;
    }

    private static string GetUri(PoolerProcess pooler) =>
        $"postgresql://{Users.Admin}:{Users.Password}@127.0.0.1:{pooler.Port}/?sslmode=disable";

    /// <summary>Each frame's lines, as the terminal would have them.</summary>
    private static string[][] ParseScreens(string output) =>
        [
            .. output
                .Split("\u001b[H")
                .Skip(1)
                .Where(frame => frame.Contains("\u001b[J", StringComparison.Ordinal))
                .Select(frame =>
                    ControlSequenceRegex()
                        .Replace(frame[..frame.IndexOf("\u001b[J", StringComparison.Ordinal)], "")
                        .Split('\n')
                        .Select(line => line.TrimEnd('\r'))
                        .ToArray()
                ),
        ];

    [GeneratedRegex(@"\x1b\[[0-9;?]*[A-Za-z]")]
    private static partial Regex ControlSequenceRegex();

    [GeneratedRegex(@"\x1b\[[0-9;]*m")]
    private static partial Regex ColorCodeRegex();
}
