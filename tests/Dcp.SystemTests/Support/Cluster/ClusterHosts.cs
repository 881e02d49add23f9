using System.Globalization;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Hosts with a real corosync each, in their own namespaces on their own bridge; no Pacemaker. They are invisible from
/// outside, and end with the test process even if that is killed.
/// </summary>
public sealed class ClusterHosts : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// $1: the host's directory, $2: its address with the prefix. Corosync is started again when it dies, unless the
    /// file "stopped" exists.
    /// </summary>
    private const string HostScript = """
        set -eu
        own=$1 address=$2
        mount -n --make-rprivate /
        mount -n -t tmpfs -o mode=1777 tmpfs /dev/shm
        mount -n -t tmpfs -o mode=755 tmpfs /run
        mkdir -p /run/lock /var/lib/corosync
        mount -n -t tmpfs tmpfs /var/lib/corosync
        mount -n --bind "$own/etc" /etc/corosync
        ip link set lo up
        until ip link set eth0 up 2>/dev/null; do sleep 0.02; done
        ip address add "$address" dev eth0
        trap 'kill -9 $corosync 2>/dev/null; exit 0' TERM
        while :; do
            corosync=
            [ -e "$own/stopped" ] || { corosync -f </dev/null >>"$own/corosync.out" 2>&1 & corosync=$!; echo $corosync >"$own/corosync.pid"; wait $corosync || :; }
            sleep 0.2
        done
        """;

    private readonly GuardedProcess _bridge;
    private readonly List<GuardedProcess> _hosts = [];

    private ClusterHosts(GuardedProcess bridge) => _bridge = bridge;

    public int Count => _hosts.Count;

    /// <summary>The hosts' entries for the section [cluster].</summary>
    public string ClusterSection =>
        string.Join(
            '\n',
            [
                "[cluster]",
                "name = test",
                .. Enumerable.Range(1, Count).Select(node => $"node ha{node} = {GetAddress(node)}"),
            ]
        );

    /// <summary>Skips the test where such hosts cannot be made.</summary>
    public static async Task SkipIfUnsupportedAsync()
    {
        Prerequisites.RequirePackages("corosync", "iproute2");
        if (Environment.UserName != "root")
            Assert.Skip("network namespaces need root");
        var result = await Tool.RunAsync(
            "unshare",
            ["--mount", "--net", "--ipc", "--uts", "ip", "link", "add", "br0", "type", "bridge"]
        );
        if (result.ExitCode != 0)
            Assert.Skip($"namespaces cannot be made here: {result.Error.Trim()}");
    }

    public static async Task<ClusterHosts> StartAsync(int nodeCount)
    {
        ClusterHosts hosts = new(
            await StartAsync([
                "unshare",
                "--net",
                "sh",
                "-c",
                "ip link add br0 type bridge && ip link set br0 up && exec sleep 86400",
            ])
        );
        try
        {
            for (var node = 1; node <= nodeCount; node++)
                await hosts.AddAsync(node, nodeCount);
            for (var node = 1; node <= nodeCount; node++)
                await hosts.WaitForCorosyncAsync(node);
            return hosts;
        }
        catch
        {
            await hosts.DisposeAsync();
            throw;
        }
    }

    /// <summary>Command prefix that runs a command on the host.</summary>
    public IReadOnlyList<string> GetCommandPrefix(int node) =>
        ["nsenter", "-t", _hosts[node - 1].Pid.ToString(CultureInfo.InvariantCulture), "-m", "-n", "-i", "-u"];

    public Task<ToolResult> RunAsync(int node, params string[] command) =>
        Tool.RunAsync("nsenter", [.. GetCommandPrefix(node).Skip(1), .. command]);

    /// <summary>Takes the host off the network, or puts it back.</summary>
    public async Task SetLinkAsync(int node, bool up) =>
        (
            await Tool.RunAsync(
                "nsenter",
                [
                    "-t",
                    _bridge.Pid.ToString(CultureInfo.InvariantCulture),
                    "-n",
                    "ip",
                    "link",
                    "set",
                    $"p{node}",
                    up ? "up" : "down",
                ]
            )
        ).EnsureSuccess();

    /// <summary>Kills corosync, and leaves it off.</summary>
    public async Task StopCorosyncAsync(int node)
    {
        var hostDirectory = _hosts[node - 1].Directory;
        await File.WriteAllTextAsync(Path.Combine(hostDirectory, "stopped"), "");
        Signals.Send(
            int.Parse(
                await File.ReadAllTextAsync(Path.Combine(hostDirectory, "corosync.pid")),
                CultureInfo.InvariantCulture
            ),
            Signals.Kill
        );
    }

    public async Task StartCorosyncAsync(int node)
    {
        File.Delete(Path.Combine(_hosts[node - 1].Directory, "stopped"));
        await WaitForCorosyncAsync(node);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
            await host.DisposeAsync();
        await _bridge.DisposeAsync();
    }

    /// <summary>Returns a host's address on the bridge.</summary>
    public static string GetAddress(int node) => string.Create(CultureInfo.InvariantCulture, $"10.99.0.{node}");

    private static Task<GuardedProcess> StartAsync(IEnumerable<string> command, string? directory = null) =>
        GuardedProcess.StartAsync(
            directory ?? GuardedProcess.CreateDirectory("dcp-test-host-"),
            null,
            "TERM",
            s_stopTimeout,
            command
        );

    private async Task AddAsync(int node, int nodeCount)
    {
        var hostDirectory = GuardedProcess.CreateDirectory("dcp-test-host-");
        Directory.CreateDirectory(Path.Combine(hostDirectory, "etc"));
        await File.WriteAllTextAsync(
            Path.Combine(hostDirectory, "etc", "corosync.conf"),
            FormatCorosyncConfig(nodeCount, hostDirectory)
        );
        var host = await StartAsync(
            [
                "unshare",
                "--mount",
                "--net",
                "--ipc",
                "--uts",
                "bash",
                "-c",
                HostScript,
                "host",
                hostDirectory,
                $"{GetAddress(node)}/24",
            ],
            hostDirectory
        );
        _hosts.Add(host);
        var pid = host.Pid.ToString(CultureInfo.InvariantCulture);
        var bridgePid = _bridge.Pid.ToString(CultureInfo.InvariantCulture);

        // The process may not be in its namespace yet: the link would go to the machine's own.
        await Eventually.TrueAsync(() => GetNetworkNamespace(pid) != GetNetworkNamespace("self"));
        await Eventually.TrueAsync(async () =>
            (await Tool.RunAsync("nsenter", ["-t", bridgePid, "-n", "ip", "link", "show", "br0"])).ExitCode == 0
        );
        (
            await Tool.RunAsync(
                "nsenter",
                [
                    "-t",
                    bridgePid,
                    "-n",
                    "ip",
                    "link",
                    "add",
                    $"p{node}",
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth0",
                    "netns",
                    pid,
                ]
            )
        ).EnsureSuccess();
        (
            await Tool.RunAsync(
                "nsenter",
                ["-t", bridgePid, "-n", "ip", "link", "set", $"p{node}", "master", "br0", "up"]
            )
        ).EnsureSuccess();
    }

    private static string GetNetworkNamespace(string pid) =>
        File.ResolveLinkTarget($"/proc/{pid}/ns/net", returnFinalTarget: false)?.Name ?? "";

    private async Task WaitForCorosyncAsync(int node)
    {
        var host = _hosts[node - 1];
        var outputFile = Path.Combine(host.Directory, "corosync.out");
        await Eventually.TrueAsync(
            async () => host.HasExited || (await RunAsync(node, "corosync-cfgtool", "-s")).ExitCode == 0,
            DescribeFailure,
            (int)s_timeout.TotalSeconds
        );
        Assert.False(host.HasExited, DescribeFailure());

        string DescribeFailure() =>
            $"corosync does not start: {(File.Exists(outputFile) ? File.ReadAllText(outputFile) : "")}";
    }

    private static string FormatCorosyncConfig(int nodeCount, string hostDirectory)
    {
        var nodes = string.Concat(
            Enumerable
                .Range(1, nodeCount)
                .Select(node =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $$"""
                            node {
                                name: ha{{node}}
                                nodeid: {{node}}
                                ring0_addr: {{GetAddress(node)}}
                            }

                        """
                    )
                )
        );
        var twoNodeOptions = nodeCount == 2 ? "    two_node: 1\n    wait_for_all: 0\n" : "";
        return $$"""
            totem {
                version: 2
                cluster_name: test
                transport: knet
                crypto_cipher: none
                crypto_hash: none
                token: 3000
                token_coefficient: 0
            }
            quorum {
                provider: corosync_votequorum
            {{twoNodeOptions}}}
            nodelist {
            {{nodes}}}
            logging {
                to_logfile: yes
                logfile: {{hostDirectory}}/corosync.log
                to_syslog: no
            }

            """;
    }
}
