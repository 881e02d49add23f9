namespace Dcp.SystemTests.Packaging;

/// <summary>dcp as a container's main process, and the commands that are run in that container.</summary>
public sealed class ProcessOneTests
{
    [Fact]
    public async Task A_containers_dcp_is_found_reaps_orphans_and_refuses_only_a_fatal_online_restart() =>
        Assert.Equal(
            [
                "-R as process 1: refused",
                "a second dcp: process up",
                "serve FILE: port 7000 in /tmp",
                "--config wins: True",
                "top exits with 0",
                "a password command keeps its exit status",
                "-R from another container: takeover is complete",
                "supervise, after a crash: port 7000 in /tmp",
                "-R under --init: refused",
                "serve URL: port 6432 in /tmp",
                "-R under a script: takeover is complete, port 6432 in /tmp",
                "-R under --init, as a daemon: takeover is complete, port 6432 in /tmp",
                "the example with /run/dcp and /tmp: port 6432 in /run/dcp",
                "the example with /tmp: port 6432 in /tmp",
                "without a writable directory: ok",
            ],
            await Sandbox.RunAsync("process_one.py")
        );
}
