using System.Globalization;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;

namespace Dcp.SystemTests.Hosting;

/// <summary>Runs the README's first examples unchanged, except for the ports.</summary>
[Trait("Category", "Smoke")]
public sealed class ReadmeTests(PostgresFixture postgres)
{
    [Fact]
    public async Task The_first_examples_serve_an_application_and_the_console()
    {
        await using (var admin = await postgres.ConnectAsync(user: Users.Admin))
            await admin.ExecuteAsync("create role app login password 'secret'");
        var port = Ports.Reserve();
        var blocks = await ReadCodeBlocksAsync(port);
        await using (var poolerFromUrl = await ServeAsync(blocks[0], port))
            Assert.Contains("(1 row)", await RunBlockAsync(blocks[1]), StringComparison.Ordinal);

        port = Ports.Reserve();
        blocks = await ReadCodeBlocksAsync(port);
        await using var poolerFromFile = await ServeAsync(blocks[2], port);
        Assert.Contains("(1 row)", await RunBlockAsync(blocks[1]), StringComparison.Ordinal);
        Assert.Contains(" cl_waiting ", await RunBlockAsync(blocks[3]), StringComparison.Ordinal);
    }

    private static Task<PoolerProcess> ServeAsync(string block, int port)
    {
        // exec replaces the shell, so that the test's signals reach dcp.
        var script = block.Replace("./dcp serve", "exec \"$0\" serve", StringComparison.Ordinal);
        return DcpProcess.StartWithCommandAsync(
            new PoolerConfig(),
            command =>
                [
                    "env",
                    $"DCP_LISTEN_PORT={port}",
                    "/bin/sh",
                    "-c",
                    $"cd '{Path.GetDirectoryName(command[^1])}'\n{script}",
                    command[0],
                ],
            port
        );
    }

    private static async Task<string> RunBlockAsync(string block) =>
        (await Tool.RunAsync("/bin/sh", ["-e", "-c", block])).EnsureSuccess().Output;

    private async Task<IReadOnlyList<string>> ReadCodeBlocksAsync(int port)
    {
        var text = await File.ReadAllTextAsync(
            Path.Combine(DcpBinary.Root, "README.md"),
            TestContext.Current.CancellationToken
        );
        return
        [
            .. Sample
                .Parse("README.md", text)
                .Where(sample => sample is { Language: "sh", SkipReason: null })
                .Select(sample => sample.Text)
                .Select(block =>
                    block
                        .Replace("5432", postgres.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
                        .Replace("6432", port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
                ),
        ];
    }
}
