using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Hosting;

/// <summary>A log that cannot be written costs lines and nothing else.</summary>
[Collection<StartsProcesses>]
public sealed partial class LostLinesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-log-").FullName;

    private string LogPath => Path.Combine(_directory, "dcp.log");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void With_a_full_disk_lines_are_dropped_and_counted_until_there_is_space()
    {
        System.IO.File.CreateSymbolicLink(LogPath, "/dev/full");
        using (LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, LogPath))
        {
            var log = CreateLog(logger);
            log.Note("one");
            log.Note("two");
            logger.Flush();
            var problem = Assert.Single(logger.Problems.All);
            Assert.Equal((ProblemKind.Log, 2, null), (problem.Kind, problem.Count, problem.EndedAt));
            Assert.Equal($"cannot write to {LogPath}: No space left on device.", problem.Summary);

            System.IO.File.Delete(LogPath);
            log.Reopen();
            log.Note("three");
            logger.Flush();
            Assert.NotNull(Assert.Single(logger.Problems.All).EndedAt);
            Assert.Equal(2, logger.Problems.GetTotalCount(ProblemKind.Log));
        }

        Assert.Equal(
            [$"log lines lost here: 2 (cannot write to {LogPath}: No space left on device)", "three"],
            ReadMessages(LogPath)
        );
    }

    [Fact]
    public async Task The_lines_of_many_logins_arrive_in_order_without_a_flush()
    {
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, LogPath);
        var log = CreateLog(logger);
        string[] clients =
        [
            .. Enumerable.Range(0, 500).Select(number => new string('c', number == 100 ? 5000 : number + 1)),
        ];
        foreach (var client in clients)
            log.ClientClosed(client, CloseReason.FromMessage("done"), 0);

        var expected = clients.Select(client => $"{client} closing because: done (age=0s)").ToArray();
        while (System.IO.File.ReadAllText(LogPath).Count('\n') < expected.Length)
            await Task.Delay(10, TestContext.Current.CancellationToken);
        Assert.Equal(expected, ReadMessages(LogPath));
    }

    [Fact]
    public void Each_lost_line_of_a_batch_is_counted()
    {
        System.IO.File.CreateSymbolicLink(LogPath, "/dev/full");
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, LogPath);
        for (var i = 0; i < 500; i++)
            CreateLog(logger).ClientClosed("client", CloseReason.FromMessage("done"), 0);
        logger.Flush();

        Assert.Equal(500, logger.Problems.GetTotalCount(ProblemKind.Log));
    }

    [Fact]
    public void The_full_disk_problem_ends_when_the_log_moves_to_another_file()
    {
        System.IO.File.CreateSymbolicLink(LogPath, "/dev/full");
        using LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, LogPath);
        var log = CreateLog(logger);
        log.Note("one");
        logger.Flush();
        var otherFile = Path.Combine(_directory, "other.log");

        log.Configure(PoolerSettings.Default, PoolerSettings.Default with { LogFile = otherFile });
        log.Note("two");
        logger.Flush();

        Assert.Equal(["two"], ReadMessages(otherFile));
        Assert.NotNull(Assert.Single(logger.Problems.All).EndedAt);
    }

    [Fact]
    public void A_file_that_cannot_be_opened_is_retried_with_each_line()
    {
        var file = Path.Combine(_directory, "later", "dcp.log");
        using (LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, file))
        {
            Assert.Equal($"cannot open {file}: No such file or directory.", Assert.Single(logger.Problems.All).Summary);
            CreateLog(logger).Note("one");
            logger.Flush();
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            CreateLog(logger).Note("two");
        }

        Assert.Equal("two", ReadMessages(file)[^1]);
        Assert.StartsWith("log lines lost here: 1 (", ReadMessages(file)[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_old_file_serves_until_the_new_one_can_be_opened()
    {
        var file = Path.Combine(_directory, "now", "dcp.log");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        var movedDirectory = Path.Combine(_directory, "before");
        using (LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, file))
        {
            CreateLog(logger).Note("one");
            logger.Flush();
            Directory.Move(Path.GetDirectoryName(file)!, movedDirectory);
            logger.Reopen();
            CreateLog(logger).Note("two");
            logger.Flush();
            Assert.Null(Assert.Single(logger.Problems.All).EndedAt);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            CreateLog(logger).Note("three");
        }

        Assert.Equal(
            [
                "one",
                $"cannot open {file}: No such file or directory; logging continues in the old file until then",
                "two",
            ],
            ReadMessages(Path.Combine(movedDirectory, "dcp.log"))
        );
        Assert.Equal(["three"], ReadMessages(file));
    }

    [Fact]
    public async Task A_stalled_reader_blocks_no_writer_and_learns_what_is_missing()
    {
        const int LineCount = 30_000;
        using (var mkfifo = Process.Start("mkfifo", [LogPath]))
            await mkfifo.WaitForExitAsync(TestContext.Current.CancellationToken);
        var openTask = Task.Run(() => new StreamReader(LogPath));
        using (LineLoggerProvider logger = new(TimeProvider.System, toStderr: false, LogPath))
        {
            using var reader = await openTask;
            var log = CreateLog(logger);
            for (var i = 0; i < LineCount; i++)
                log.Note("a line that is not read before all of them are written, as it is some hundred bytes long");
            var lostCount = logger.Problems.GetTotalCount(ProblemKind.Log);
            Assert.InRange(lostCount, 1, LineCount - 1);

            var reportedLostCount = 0;
            for (var readCount = 0; readCount + reportedLostCount < LineCount; )
            {
                var line = await reader.ReadLineAsync(TestContext.Current.CancellationToken);
                var gap = GapRegex().Match(line!);
                if (gap.Success)
                    reportedLostCount += int.Parse(gap.Groups[1].Value, CultureInfo.InvariantCulture);
                else
                    readCount++;
            }

            Assert.Equal(lostCount, reportedLostCount);
        }
    }

    private static PoolerLog CreateLog(LineLoggerProvider logger) =>
        new(logger, () => new LogSwitches(true, true, true));

    private static string[] ReadMessages(string file) =>
        [
            .. System
                .IO.File.ReadAllLines(file)
                .Select(line => line[(line.IndexOf(']', StringComparison.Ordinal) + 2)..])
                .Select(line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]),
        ];

    [GeneratedRegex("log lines lost here: (\\d+)")]
    private static partial Regex GapRegex();
}
