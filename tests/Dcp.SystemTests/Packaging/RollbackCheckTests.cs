using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The check that precedes a rollback to PgBouncer, with the installed PgBouncer.</summary>
public sealed class RollbackCheckTests
{
    internal static Task<ToolResult> CheckAsync(string file) =>
        Tool.RunAsync("sh", [Path.Combine(DcpBinary.Root, "packaging", "debian", "dcp-as-pgbouncer"), "check", file]);

    [Fact]
    public async Task It_names_every_line_that_PgBouncer_cannot_use_and_disturbs_no_running_pooler()
    {
        await using var running = await PgBouncerProcess.StartAsync(new PoolerConfig());
        var original = Path.Combine(running.Directory, "pooler.ini");
        (await CheckAsync(original)).EnsureSuccess();
        using SharedTempDirectory directory = new();
        string[] entries =
        [
            "[databases]",
            "a = host=127.0.0.1 password=hidden check=tcp",
            "b = host=127.0.0.1 pool_size=auto",
        ];
        string[] lines =
        [
            $"%include {original}",
            "[web]",
            "listen = 127.0.0.1:1",
            "[pgbouncer]",
            "defaults = pgbouncer",
            $"%include {directory["entries"]}",
        ];
        await File.WriteAllLinesAsync(directory["entries"], entries, TestContext.Current.CancellationToken);
        await File.WriteAllLinesAsync(directory["main"], lines, TestContext.Current.CancellationToken);

        var result = await CheckAsync(directory["main"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            [
                "main:2: [web]: invalid section",
                "main:5: defaults: unknown parameter: pgbouncer/defaults",
                "entries:2: a: unrecognized connection parameter: check",
                "entries:3: PgBouncer misreads pool_size=auto",
            ],
            result
                .Error.Replace($"dcp-as-pgbouncer: {directory.Path}/", "", StringComparison.Ordinal)
                .Trim()
                .Split('\n')
        );
        (await running.ConsoleAsync("SHOW VERSION")).EnsureSuccess();
    }
}
