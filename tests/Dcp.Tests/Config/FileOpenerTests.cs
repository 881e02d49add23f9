using System.Diagnostics;
using Dcp.Server.Config.Ini;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Config;

[Collection<StartsProcesses>]
public sealed class FileOpenerTests
{
    [Fact]
    public async Task A_FIFO_is_read_fully_and_times_out_without_a_writer()
    {
        using TempFolder folder = new();
        var pipe = folder["pipe"];
        using (var mkfifo = Process.Start("mkfifo", [pipe]))
            await mkfifo.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Null(FileOpener.Open(pipe, TimeSpan.Zero));

        using var writer = Process.Start("sh", ["-c", "(echo a; sleep 0.1; echo b) > \"$0\"", pipe]);
        Assert.Equal("a\nb\n", TextFile.Read(pipe, 100, out _, out _));
        await writer.WaitForExitAsync(TestContext.Current.CancellationToken);
    }
}
