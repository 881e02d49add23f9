using System.Text;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Cluster;

namespace Dcp.Tests.Cluster.Push;

/// <summary>
/// The real push and helpers on real files, with a simulated Corosync and Pacemaker. Like them, it notices a fault only
/// after a delay, and meanwhile accepts messages and changes that the other side never gets.
/// </summary>
internal sealed class FakeCluster : IDisposable
{
    private const double DetectionSeconds = 5;

    /// <summary>Each install flushes a dozen files, which would make a disk the slowest part of the tests.</summary>
    private static readonly string s_parent = Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath();

    private readonly string _root = Path.Combine(s_parent, $"dcp-push-{Guid.NewGuid():N}");
    private readonly List<(FakeProcess Process, Task Task)> _processes = [];
    private readonly List<string> _log = [];
    private int _lastProcessId;

    /// <param name="versions">The edits that were pushed earlier.</param>
    internal FakeCluster(int nodeCount, params (string Password, int ClusterEdit)[] versions)
    {
        Hosts = [.. Enumerable.Range(1, nodeCount).Select(id => new FakeHost(id, _root))];
        foreach (var host in Hosts)
        {
            ConfigInstaller installer = new(new ConfigDirectory(host.ConfigPath, Disk.Local), host.Store, null);
            ConfigVersion? version = null;
            foreach (var (password, clusterEdit) in versions)
            {
                host.Served = CreateSet(password, clusterEdit);
                version = new ConfigVersion((version?.Number ?? 0) + 1, host.Served.Digest, version?.Digest);
                installer.Install(version, host.Served, Clock.GetUtcNow());
            }

            host.Store.IsReloadPending = false;
            host.Cib = (version, FakeHost.GetValue(host.Served, "vip"));
            host.CorosyncToken = FakeHost.GetValue(host.Served, "token");
            host.Membership = Hosts;
        }

        foreach (var host in Hosts)
            StartHelper(host);
        Clock.Run(0.5);
    }

    internal EventClock Clock { get; } = new();

    internal byte[] Key { get; } = [1, 2, 3];

    internal IReadOnlyList<FakeHost> Hosts { get; }

    /// <summary>Pacemaker and dcp answer too late.</summary>
    internal bool IsStalled { get; set; }

    internal List<Action> DelayedWrites { get; } = [];

    /// <summary>Every message, as any member of the group sees it.</summary>
    internal List<byte[]> Messages { get; } = [];

    internal Action<FakeProcess, string>? StepHandler { get; set; }

    internal bool IsCommandRunning =>
        _processes.Exists(entry => !entry.Process.IsHelper && !entry.Process.IsKilled && !entry.Task.IsCompleted);

    internal string History => string.Join('\n', _log);

    /// <summary>The nodes have different directories but one dcp.ini, so it includes the file of each.</summary>
    internal ConfigSet CreateSet(string password, int clusterEdit) =>
        new(
            new Dictionary<string, byte[]>
            {
                ["app.ini"] = Encoding.UTF8.GetBytes($"[databases]\napp = host=db user=app password={password}\n"),
                [ConfigSet.MainFile] = Encoding.UTF8.GetBytes(
                    string.Concat(Hosts.Select(host => $"%include {host.ConfigPath}/app.ini\n"))
                        + $"[pgbouncer]\nauth_type = any\n[cluster]\nvip = 10.0.0.{clusterEdit}/24\ntoken = {clusterEdit}s\n"
                ),
            }
        );

    /// <summary>Changes a node's files as an operator does.</summary>
    internal void Edit(FakeHost host, string password, int clusterEdit)
    {
        foreach (var (name, content) in CreateSet(password, clusterEdit).Files)
            File.WriteAllBytes($"{host.ConfigPath}/{name}", content);
    }

    internal FakeProcess Start(FakeHost host, Func<FakeProcess, Task> run, bool isHelper = false)
    {
        FakeProcess process = new(this, host, ++_lastProcessId, isHelper);
        _processes.Add((process, RunAsync()));
        return process;

        async Task RunAsync()
        {
            await Clock.WaitAsync(0);
            await run(process);
        }
    }

    internal void OnStep(FakeProcess process, string step) => StepHandler?.Invoke(process, step);

    internal void Log(string line) => _log.Add($"{Clock.GetElapsedTime(0).TotalSeconds:F2} {line}");

    internal bool HasQuorum(FakeHost host) => Hosts.Count == 2 || host.Membership.Count * 2 > Hosts.Count;

    internal void WriteCib(FakeHost writer, (ConfigVersion?, string) cib)
    {
        Log($"{writer.Name} writes the CIB: {cib}");
        foreach (var host in Hosts.Where(writer.Reaches))
            host.Cib = cib;
    }

    internal void Broadcast(FakeProcess sender, byte[] message)
    {
        Messages.Add(message);
        foreach (var process in ListMembers().Where(process => sender.Host.Reaches(process.Host)))
            process.Deliver(new GroupEvent.Message(sender.Member, message));
    }

    internal void AnnounceMembers()
    {
        foreach (var process in ListMembers())
        {
            var members = ListMembers().Where(other => process.Host.Membership.Contains(other.Host));
            process.Deliver(new GroupEvent.MembershipChange([.. members.Select(other => other.Member)]));

            // As in Corosync, quorum is announced after the members.
            Clock.Schedule(HasQuorum(process.Host) ? 0 : 0.5, () =>
                process.Deliver(new GroupEvent.Quorum(HasQuorum(process.Host)))
            );
        }
    }

    internal void CutPower(FakeHost host)
    {
        host.IsOn = false;
        foreach (var (process, _) in _processes.Where(entry => entry.Process.Host == host))
            process.IsKilled = true;
        Clock.Schedule(DetectionSeconds, DetectMembership);
    }

    internal void Isolate(FakeHost host)
    {
        host.IsIsolated = true;
        Clock.Schedule(DetectionSeconds, DetectMembership);
    }

    internal void RestartHelper(FakeHost host)
    {
        foreach (
            var (process, _) in _processes.Where(entry => entry.Process.Host == host && entry.Process.IsHelper).ToList()
        )
        {
            process.IsKilled = true;
            process.Dispose();
        }

        StartHelper(host);
    }

    /// <summary>Ends all faults.</summary>
    /// <param name="cibWinner">The node whose copy of Pacemaker's configuration has the most changes.</param>
    internal void Repair(FakeHost cibWinner)
    {
        Log("repair");
        var cib = cibWinner.Cib;
        foreach (var host in Hosts)
        {
            if (!host.IsOn)
            {
                host.Served = host.ReadFiles();
                RestartHelper(host);
            }

            (host.IsOn, host.IsIsolated, host.IsReadOnly, host.IsHelperFrozen, host.Cib) = (
                true,
                false,
                false,
                false,
                cib
            );
        }

        DetectMembership();
    }

    /// <summary>Fails if a process has ended with an exception that the product does not handle.</summary>
    internal void AssertNoCrash() => Assert.Empty(_processes.Select(entry => entry.Task.Exception).OfType<Exception>());

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>The agent starts a new helper when one has ended.</summary>
    private void StartHelper(FakeHost host) =>
        Start(
            host,
            async process =>
            {
                using (var channel = process.OpenChannel())
                    await new NodeHelper(host.Name, process, channel).RunAsync(CancellationToken.None);
                StartHelper(host);
            },
            isHelper: true
        );

    private void DetectMembership()
    {
        foreach (var host in Hosts.Where(host => host.IsOn))
            host.Membership = [.. Hosts.Where(host.Reaches)];
        foreach (var (process, _) in _processes.Where(entry => entry.Process is { IsKilled: true, IsInGroup: true }))
            process.Dispose();
        AnnounceMembers();
    }

    private IEnumerable<FakeProcess> ListMembers() =>
        _processes.Select(entry => entry.Process).Where(process => process.IsInGroup);
}
