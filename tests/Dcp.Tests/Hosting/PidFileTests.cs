using System.Diagnostics;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

[Collection<StartsProcesses>]
public sealed class PidFileTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-pid-").FullName;

    private string PidFilePath => System.IO.Path.Combine(_directory, "dcp.pid");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("dcp", true)]
    [InlineData("pgbouncer", true)]
    [InlineData("sleep", false)]
    public void Only_a_pooler_that_is_alive_keeps_its_file(string program, bool keepsFile)
    {
        var programCopy = System.IO.Path.Combine(_directory, program);
        File.Copy("/bin/sleep", programCopy);
        using var otherProcess = Process.Start(programCopy, ["60"]);
        try
        {
            File.WriteAllText(PidFilePath, $"{otherProcess.Id}\n");
            if (keepsFile)
                Assert.EndsWith(
                    $"process {otherProcess.Id} is still running",
                    Assert.Throws<IOException>(() => PidFile.Write(PidFilePath)).Message,
                    StringComparison.Ordinal
                );
            else
                PidFile.Write(PidFilePath).Dispose();
        }
        finally
        {
            otherProcess.Kill();
        }
    }

    [Fact]
    public void A_process_that_reuses_the_recorded_pid_starts()
    {
        File.WriteAllText(PidFilePath, $"{Environment.ProcessId}\n");

        using var file = PidFile.Write(PidFilePath);

        Assert.Equal(Environment.ProcessId, PidFile.ReadPid(PidFilePath));
    }

    [Fact]
    public async Task A_zombie_process_does_not_keep_its_file()
    {
        // The child ends when the shell has become a program that waits for no children.
        const string Script = "until [ $(cat /proc/$$/comm) = sleep ]; do sleep 0.01; done & echo $!; exec sleep 60";
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", Script]) { RedirectStandardOutput = true })!;
        try
        {
            var childPid = (await shell.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken))!;
            for (
                var attempt = 0;
                attempt < 6000 && !ReadProcStat(childPid).Contains(") Z ", StringComparison.Ordinal);
                attempt++
            )
                await Task.Delay(10, TestContext.Current.CancellationToken);
            await File.WriteAllTextAsync(PidFilePath, childPid, TestContext.Current.CancellationToken);

            using var file = PidFile.Write(PidFilePath);

            Assert.Equal(Environment.ProcessId, PidFile.ReadPid(PidFilePath));
        }
        finally
        {
            shell.Kill();
        }
    }

    [Fact]
    public void A_symbolic_link_at_the_pidfile_s_path_is_not_followed()
    {
        var linkTarget = System.IO.Path.Combine(_directory, "other");
        File.WriteAllText(linkTarget, "precious");
        File.CreateSymbolicLink(PidFilePath, linkTarget);

        using var file = PidFile.Write(PidFilePath);

        Assert.Equal("precious", File.ReadAllText(linkTarget));
        Assert.Equal(Environment.ProcessId, PidFile.ReadPid(PidFilePath));
    }

    [Fact]
    public void A_directory_that_is_missing_is_reported()
    {
        var error = Assert.Throws<IOException>(() => PidFile.Write("/nonexistent/dcp.pid"));

        Assert.Equal("pidfile /nonexistent/dcp.pid: directory does not exist", error.Message);
    }

    [Fact]
    public void An_aborted_takeover_restores_the_previous_pid()
    {
        PidFile.Write(PidFilePath, previousPid: 1).Dispose();

        Assert.Equal(1, PidFile.ReadPid(PidFilePath));
    }

    [Fact]
    public void After_a_takeover_the_new_process_deletes_the_file_on_exit()
    {
        using (var file = PidFile.Write(PidFilePath, previousPid: 1))
            file.Rewrite();

        Assert.False(File.Exists(PidFilePath));
    }

    private static string ReadProcStat(string pid) => File.ReadAllText($"/proc/{pid}/stat");
}
