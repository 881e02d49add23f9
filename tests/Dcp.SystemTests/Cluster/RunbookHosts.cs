using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// The manual's hosts with their names and addresses, and a database host that also runs the clients.
/// </summary>
internal sealed class RunbookHosts : IAsyncDisposable
{
    internal const string Vip = "10.0.0.250";

    /// <summary>The operator's working directory on each node.</summary>
    internal const string WorkDirectory = "/srv";

    internal const string ConsoleCommand = "dcp admin --config /etc/dcp/dcp.ini";

    internal const string ListPoolers = "pgrep --full -- 'dcp.ini --[s]upervised'";

    /// <summary>apt installs only a package with another version.</summary>
    internal const string RaiseVersionScript = """
        set -e; cd /srv
        dpkg-deb --raw-extract dcp_new.deb next
        sed -i 's/^Version:.*/&+next/' next/DEBIAN/control
        dpkg-deb -Znone --build next dcp_new.deb
        """;

    private const string PrepareDatabaseScript = """
        echo "listen_addresses = '*'" >>/etc/postgresql/*/main/postgresql.conf
        echo 'host all all all scram-sha-256' >>/etc/postgresql/*/main/pg_hba.conf
        systemctl restart "postgresql@$(ls /etc/postgresql)-main"
        runuser -u postgres -- psql -qc "create role app login password 'secret'" \
            -c "create role reports login password 'old'" -c 'create database app owner app'
        ssh-keygen -q -t ed25519 -N '' -f ~/key
        """;

    /// <summary>The editor runs the script that the test has left for its file.</summary>
    private const string PrepareNodeScript = """
        mkdir -p -m 700 ~/.ssh /srv/edits
        printf '%s\n' "$key" >~/.ssh/id_ed25519
        chmod 600 ~/.ssh/id_ed25519
        ssh-keygen -y -f ~/.ssh/id_ed25519 >~/.ssh/authorized_keys
        echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/99yes
        echo 'StrictHostKeyChecking accept-new' >~/.ssh/config
        printf '10.0.0.%s ha%s\n' 1 1 2 2 3 3 >>/etc/hosts
        printf '#!/bin/sh\nexec bash -e "/srv/edits/${1##*/}" "$1"\n' >/usr/local/bin/editor
        chmod 755 /usr/local/bin/editor /usr/sbin/fence_ipmilan
        """;

    private readonly Dictionary<int, DebianHost> _nodes = [];
    private readonly string _image;

    private RunbookHosts(DebianHost databaseHost, string image) => (DatabaseHost, _image) = (databaseHost, image);

    internal DebianHost DatabaseHost { get; }

    /// <summary>The node haN.</summary>
    internal DebianHost this[int node] => _nodes[node];

    /// <summary>
    /// The packaged dcp.ini with the manual's changes, and with metrics, a log file, and timeouts for a busy machine.
    /// </summary>
    internal static string GetExampleConfig(string logFile)
    {
        // The comments have apostrophes, and the tests put the text between single quotes.
        var packagedLines = File.ReadLines(Path.Combine(DcpBinary.Root, "packaging", "files", "dcp.ini"))
            .Where(line => !line.StartsWith(';'));
        var pooler = string.Join('\n', packagedLines)
            .Replace("@CONF@", "/etc/dcp", StringComparison.Ordinal)
            .Replace("* = host=127.0.0.1", "app = host=10.0.0.11", StringComparison.Ordinal)
            .Replace("listen_addr = localhost", "listen_addr = *", StringComparison.Ordinal);
        var cluster = Sample.Parse("", ReadDocPage("high-availability.md")).First(sample => sample.Language == "ini");
        return $"[web]\nlisten = {NodeMetrics.Address}\n{pooler}\nlogfile = {logFile}\n{cluster.Text}token = 10s\n";
    }

    internal static async Task<RunbookHosts> StartAsync(string release = "bookworm")
    {
        await DebianPackages.FindAsync("dcp");
        var image = $"{release}-cluster";
        RunbookHosts hosts = new(await DebianHost.StartAsync(image), image);
        try
        {
            await hosts.DatabaseHost.RunAsync("systemctl disable --now --no-block pacemaker corosync pgbouncer");
            await hosts.DatabaseHost.ConnectNetworkAsync(hosts.DatabaseHost, "10.0.0.11/24");
            await hosts.DatabaseHost.RunAsync($"set -e\n{PrepareDatabaseScript}");
            await hosts.BootAsync(1);
            await hosts.BootAsync(2);
            return hosts;
        }
        catch
        {
            await hosts.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a new host. dcp's package is in <see cref="WorkDirectory"/>, but not installed.</summary>
    internal async Task BootAsync(int node)
    {
        var host = _nodes[node] = await DebianHost.StartAsync(_image);
        await host.RunAsync($"hostname ha{node}; systemctl disable --now pgbouncer postgresql");
        await host.CopyAsync(await DebianPackages.FindAsync("dcp"), $"{WorkDirectory}/dcp_new.deb");
        await host.CopyAsync(
            Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Cluster", "fence-stand-in"),
            "/usr/sbin/fence_ipmilan"
        );
        await host.RunAsync($"set -e\nkey='{await DatabaseHost.RunAsync("cat ~/key")}'\n{PrepareNodeScript}");
        await host.ConnectNetworkAsync(DatabaseHost, $"10.0.0.{node}/24");
    }

    internal async Task CutPowerAsync(int node)
    {
        await _nodes[node].DisposeAsync();
        _nodes.Remove(node);
    }

    /// <summary>Prepares what the editor does to a file, whose path is $1.</summary>
    internal Task PlanEditAsync(int node, string file, string script) =>
        this[node].RunAsync($"cat >/srv/edits/{file} <<'END OF EDIT'\n{script}\nEND OF EDIT");

    /// <summary>Runs a block of commands under a heading of the manual, and returns its output.</summary>
    internal async Task<string> RunSectionAsync(int node, string heading, int block = 0, int exitCode = 0)
    {
        var section = (ReadDocPage("upgrading.md") + ReadDocPage("cluster-runbook.md"))
            .Split("\n## ")
            .Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        var commands = Sample.Parse("", section).Where(sample => sample.Language == "sh").ElementAt(block).Text;

        commands = commands.Replace("dcp_VERSION_amd64.deb", "dcp_new.deb", StringComparison.Ordinal);

        // An operator repeats status while the cluster is starting, as WaitUntilHealthyAsync does.
        commands = commands.Replace("dcp cluster status", "dcp cluster status || [ $? = 4 ]", StringComparison.Ordinal);
        var result = await this[node].TryRunAsync($"set -e; cd {WorkDirectory}; exec </dev/null 2>&1\n{commands}");
        TestContext.Current.TestOutputHelper?.WriteLine($"== {heading} on ha{node}\n{result.Output}");
        Assert.Equal(exitCode, result.ExitCode);
        return result.Output;
    }

    internal Task RunOnBothAsync(string script) => Task.WhenAll(this[1].RunAsync(script), this[2].RunAsync(script));

    /// <summary>Asserts that each node runs one dcp, and that it is the installed executable.</summary>
    internal Task AssertInstalledDcpRunsAsync() => RunOnBothAsync($"[ /proc/$({ListPoolers})/exe -ef /usr/bin/dcp ]");

    /// <summary>
    /// Asserts that on both nodes dcp runs with the systemd unit's account and restrictions, and still sees its peer.
    /// </summary>
    internal async Task AssertUnprivilegedAsync()
    {
        foreach (var node in (DebianHost[])[this[1], this[2]])
        {
            var pid = await node.RunAsync(ListPoolers);
            Assert.Equal("dcp dcp.service", await node.RunAsync($"echo $(ps -o user=,unit= -p {pid})"));
            await node.RunAsync($"grep 'NoNewPrivs:.1' /proc/{pid}/status && systemctl reload dcp");
            await Eventually.MatchAsync(
                () => node.RunAsync($"{ConsoleCommand} SHOW NODES"),
                nodes => nodes.Contains("member", StringComparison.Ordinal)
            );
        }
    }

    /// <summary>Follows "Behind a load balancer", and restarts ha2 during a transaction of 20 s.</summary>
    internal async Task AssertStopSparesLongTransactionAsync()
    {
        var settings = Sample
            .Parse("", ReadDocPage("kubernetes.md"))
            .First(sample => sample.Language == "ini")
            .Text.Split("[web]")[0];
        await PlanEditAsync(1, "dcp.ini", $"sed -i 's/^vip = .*/vip = none/' $1; echo '{settings}' >>$1");
        await RunSectionAsync(1, "Change a setting");
        var transaction = DatabaseHost.RunAsync(
            "PGPASSWORD=secret psql -h 10.0.0.2 -p 6432 -U app -At -c begin -c 'select pg_sleep(20)' -c commit app"
        );
        await DatabaseHost.RunAsync("until pgrep --full '^postgres:.* app app .*SELECT'; do sleep 0.1; done");

        await RunSectionAsync(2, "Upgrade a cluster", block: 1);

        Assert.EndsWith("COMMIT", await transaction, StringComparison.Ordinal);
        await this[2].RunAsync("! journalctl -u dcp | grep 'timed out'");
    }

    /// <summary>After the packaged rule has rotated ha2's log file, dcp writes to the new one.</summary>
    internal async Task AssertLogRotatesAsync(string file)
    {
        await this[2].RunAsync($"logrotate --force /etc/logrotate.d/dcp && ls {file}.1*");
        await Eventually.TrueAsync(async () =>
            (await this[2].TryRunAsync($"{ConsoleCommand} SHOW VERSION && grep 'login attempt' {file}")).ExitCode == 0
        );
    }

    internal Task WaitUntilHealthyAsync() => WaitForStatusAsync(1, status => status.ExitCode == 0);

    /// <summary>Waits until <c>status</c> finds no problem, and asserts that the alerts agree.</summary>
    internal async Task AssertNoAlertsAsync(int nodeCount = 2)
    {
        await WaitUntilHealthyAsync();
        await Task.WhenAll(Enumerable.Range(1, nodeCount).Select(node => NodeMetrics.WaitForAlertsAsync(this[node])));
    }

    internal Task WaitForProblemAsync(int node, string text) =>
        WaitForStatusAsync(node, status => status.Output.Contains($"PROBLEM: {text}", StringComparison.Ordinal));

    /// <summary>Logs in through an address, and returns the answer or the error.</summary>
    internal async Task<string> QueryAsync(string address, string user, string password)
    {
        var result = await DatabaseHost.TryRunAsync(
            $"PGPASSWORD={password} psql -h {address} -p 6432 -U {user} -Atc 'select 1' app"
        );
        return (result.Output + result.Error).Trim();
    }

    /// <summary>
    /// The logs are deleted with their hosts, so the lines that explain a failure go to the test's output.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var (node, host) in _nodes)
        {
            var log = await host.TryRunAsync(
                "journalctl | grep -E 'error|warning|dcp-cluster|Fence|ERROR' | tail -n 40"
            );
            TestContext.Current.TestOutputHelper?.WriteLine($"== Log of ha{node}\n{log.Output}");
        }

        foreach (var host in _nodes.Values.Append(DatabaseHost))
            await host.DisposeAsync();
    }

    private Task<ToolResult> WaitForStatusAsync(int node, Predicate<ToolResult> condition) =>
        Eventually.MatchAsync(() => this[node].TryRunAsync("dcp cluster status"), condition, seconds: 180);

    private static string ReadDocPage(string page) => File.ReadAllText(Path.Combine(DcpBinary.Root, "docs", page));
}
