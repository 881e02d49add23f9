using System.Globalization;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;

namespace Dcp.SystemTests.Hosting;

/// <summary>Runs the examples of the README and of concepts.md unchanged, except for the ports.</summary>
[Trait("Category", "Smoke")]
public sealed class ReadmeTests(PostgresFixture postgres)
{
    [Fact]
    public async Task The_first_examples_serve_an_application_and_the_console()
    {
        await using (var admin = await postgres.ConnectAsync(user: Users.Admin))
            await admin.ExecuteAsync("create role app login password 'secret'");
        var port = Ports.Reserve();
        var readme = ReadPage("README.md", port);
        var serve = readme.Split('\n').Single(line => line.StartsWith("./dcp serve ", StringComparison.Ordinal));
        var psql = readme.Split('`').Single(code => code.StartsWith("psql ", StringComparison.Ordinal));
        await using (var poolerFromUrl = await ServeAsync(serve, port))
            Assert.Contains("(1 row)", await RunBlockAsync($"echo 'select 1' | {psql}"), StringComparison.Ordinal);

        port = Ports.Reserve();
        var blocks = Sample
            .Parse("", ReadPage("docs/concepts.md", port))
            .Where(sample => sample.Language == "sh")
            .ToList();
        await using var poolerFromFile = await ServeAsync(blocks[0].Text, port);
        var output = await RunBlockAsync(blocks[1].Text);
        Assert.Contains("(1 row)", output, StringComparison.Ordinal);
        Assert.Contains(" cl_waiting ", output, StringComparison.Ordinal);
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

    private string ReadPage(string page, int port) =>
        File.ReadAllText(Path.Combine(DcpBinary.Root, page))
            .Replace("5432", postgres.Port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("6432", port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
}
