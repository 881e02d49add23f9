using System.Diagnostics;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>
/// A whole Debian host with systemd, PostgreSQL and PgBouncer, without a network until it is connected to one. A test's
/// changes are removed with it. It ends with the test process, even if that is killed.
/// </summary>
internal sealed class DebianHost : IAsyncDisposable
{
    /// <summary>The first time, a root file system is made of the distribution's packages.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(20);

    private static readonly string s_scriptPath = Path.Combine(
        DcpBinary.Root,
        "tests",
        "Dcp.SystemTests",
        "Packaging",
        "debian-host"
    );

    private readonly Process _process;
    private readonly string _directory;

    private DebianHost(Process process, string directory) => (_process, _directory) = (process, directory);

    /// <summary>Boots a host. Skips the test, with the reason, if this machine cannot run one.</summary>
    internal static async Task<DebianHost> StartAsync(string release)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a host of its own needs root");
        Assert.SkipUnless(
            File.Exists("/usr/bin/mmdebstrap") && File.Exists("/usr/bin/systemd-nspawn"),
            "mmdebstrap or systemd-container is missing"
        );
        ProcessStartInfo info = new(s_scriptPath, ["boot", release])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var process = Process.Start(info) ?? throw new InvalidOperationException($"could not start {s_scriptPath}");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(s_startTimeout);
        var output = await process.StandardOutput.ReadLineAsync(timeout.Token);
        Assert.True(output is ['u', 'p', ' ', ..], $"the host did not start: {output}");
        return new DebianHost(process, output[3..]);
    }

    /// <summary>Connects this host to a network that exists only within another host, or within itself.</summary>
    internal async Task ConnectNetworkAsync(DebianHost networkHost, string address) =>
        (await Tool.RunAsync(s_scriptPath, ["plug", _directory, networkHost._directory, address])).EnsureSuccess();

    /// <summary>Runs a Bash script as root, and returns its output without the last line's end.</summary>
    internal async Task<string> RunAsync(string script) =>
        (await TryRunAsync(script)).EnsureSuccess().Output.TrimEnd('\n');

    internal Task<ToolResult> TryRunAsync(string script) =>
        Tool.RunAsync(s_scriptPath, ["run", _directory, "bash", "-c", script], TimeSpan.FromMinutes(5));

    /// <summary>Copies a file or a directory into the host.</summary>
    internal async Task CopyAsync(string source, string target) =>
        (await Tool.RunAsync(s_scriptPath, ["copy", _directory, source, target])).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
