using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Telemetry;
using Dcp.Tests.Config;

namespace Dcp.Tests.Hosting;

public sealed class LineLoggerTests
{
    /// <summary>SET and RELOAD may name another file.</summary>
    [Fact]
    public void The_log_moves_to_the_file_that_is_configured_now()
    {
        using TempFolder folder = new();
        string[] files = [folder["a.log"], folder["b.log"]];
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, files[0]);
        PoolerLog log = new(logger, () => new LogSwitches(true, true, true));
        foreach (var file in files)
        {
            log.Configure(PoolerSettings.Default, PoolerSettings.Default with { LogFile = file });
            log.Note($"for {file}");
        }

        logger.Flush();
        Assert.All(files, file => Assert.EndsWith($"for {file}", Assert.Single(File.ReadAllLines(file))));
    }

    [Fact]
    public void Without_log_async_each_line_is_in_the_file_when_its_caller_continues()
    {
        using TempFolder folder = new();
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, folder["a.log"]);
        PoolerLog log = new(logger, () => new LogSwitches(true, true, true));
        log.Configure(
            PoolerSettings.Default,
            ConfigText.LoadSettings("defaults = pgbouncer") with
            {
                LogFile = folder["a.log"],
            }
        );

        // More lines than the background thread would write without lingering.
        for (var count = 1; count <= 300; count++)
        {
            log.ClientClosed("C-0x1", CloseReason.ClientCloseRequest, 0);
            Assert.Equal(count, File.ReadAllLines(folder["a.log"]).Length);
        }
    }

    [Fact]
    public void Verbose_shows_connections_that_are_not_logged_otherwise()
    {
        using TempFolder folder = new();
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, folder["a.log"]);
        PoolerLog log = new(logger, () => new LogSwitches(false, false, false));
        var baseline = PoolerSettings.Default with { LogFile = folder["a.log"] };
        foreach (var (oldLevel, newLevel) in new[] { (0, 0), (0, 1), (1, 0) })
        {
            log.Configure(baseline with { Verbose = oldLevel }, baseline with { Verbose = newLevel });
            log.ClientClosed("C-0x1", CloseReason.FromMessage($"{oldLevel} to {newLevel}"), 7);
        }

        logger.Flush();
        Assert.EndsWith(
            "] DEBUG C-0x1 closing because: 0 to 1 (age=7s)",
            Assert.Single(File.ReadAllLines(folder["a.log"])),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Control_characters_from_clients_are_escaped()
    {
        var file = Path.GetTempFileName();
        try
        {
            using (LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, file))
                new PoolerLog(logger, () => new LogSwitches(true, true, true)).Note("x\u001b[2J\r2026\u009b\tü\ny");

            Assert.EndsWith(
                @" LOG x\x1b[2J\x0d2026\x9b" + "\tü\n\ty\n",
                File.ReadAllText(file),
                StringComparison.Ordinal
            );
        }
        finally
        {
            File.Delete(file);
        }
    }
}
