using Dcp.Cluster.Distribution;

namespace Dcp.Tests.Cluster.Push;

/// <summary>
/// Injects a fault before each step of a push and of a rollback on ha1, one run per step. A version changes a
/// password, a VIP in Pacemaker and a timeout in Corosync. The timeout needs all nodes, so some faults are repeated
/// with only the password.
/// </summary>
[Trait("Category", "Long")]
public sealed class PushFaultTests
{
    private const string OldPassword = "old";
    private const string NewPassword = "new";
    private const string RivalPassword = "rival";
    private const string FilesOnly = ", files only";

    /// <summary>The number of nodes, the fault, and the node whose copy of the CIB wins after it.</summary>
    private static readonly Dictionary<string, (int Nodes, Action<Scenario> Inject, int CibWinner)> s_faults = new()
    {
        ["power loss of the pusher"] = (3, s => s.Cluster.CutPower(s.Pusher), 3),
        ["power loss of a standby"] = (3, s => s.Cluster.CutPower(s.Standby), 1),
        ["power loss of a standby, whose CIB wins"] = (3, s => s.Cluster.CutPower(s.Standby), 2),
        ["frozen helper of the pusher"] = (3, s => s.Pusher.IsHelperFrozen = true, 1),
        ["frozen helper of a standby"] = (3, s => s.Standby.IsHelperFrozen = true, 1),
        ["partition of the pusher"] = (3, s => s.Cluster.Isolate(s.Pusher), 3),
        ["partition of the pusher, whose CIB wins"] = (3, s => s.Cluster.Isolate(s.Pusher), 1),
        ["partition of a standby"] = (3, s => s.Cluster.Isolate(s.Standby), 1),
        ["partition of two nodes, and the pusher is fenced"] = (2, s => s.IsolateAndFence(s.Pusher), 2),
        ["timeout of 15 s, with late writes"] = (3, s => s.Stall(15, losesWrites: false), 1),
        ["timeout of 15 s, with lost writes"] = (3, s => s.Stall(15, losesWrites: true), 1),
        ["timeout of 90 s, with late writes"] = (3, s => s.Stall(90, losesWrites: false), 1),
        ["read-only disk of the pusher"] = (3, s => s.Pusher.IsReadOnly = true, 1),
        ["read-only disk of a standby"] = (3, s => s.Standby.IsReadOnly = true, 1),
        ["late update of Pacemaker by an earlier push"] = (3, s => s.RestoreFirstCib(), 1),
        ["second push"] = (3, s => s.StartRival(force: false), 1),
        ["second push, with --force"] = (3, s => s.StartRival(force: true), 1),
    };

    public static MatrixTheoryData<string, bool> Cases =>
        new(
            s_faults.Keys.Concat(
                s_faults
                    .Keys.Where(fault => fault.EndsWith("standby", StringComparison.Ordinal))
                    .Select(fault => fault + FilesOnly)
            ),
            [false, true]
        );

    /// <summary>Runs on the thread pool, where no synchronization context takes continuations off the thread.</summary>
    [Theory]
    [MemberData(nameof(Cases))]
    public Task After_a_fault_at_any_step_the_nodes_agree_the_message_is_true_and_no_edit_is_lost(
        string fault,
        bool isRollback
    ) =>
        Task.Run(
            () =>
            {
                var (nodes, inject, cibWinner) = s_faults[fault.Split(FilesOnly)[0]];
                var clusterEdit = s_faults.ContainsKey(fault) ? 2 : 1;
                List<string> outcomes = [];
                for (var step = 0; ; step++)
                {
                    using Scenario scenario = new(nodes, isRollback, clusterEdit);
                    if (!scenario.Run(step, inject, cibWinner))
                        break;
                    outcomes.Add(scenario.Outcome);
                }

                var counts = outcomes.CountBy(outcome => outcome).Select(count => $"{count.Value} {count.Key}");
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"{fault}, {(isRollback ? "rollback" : "push")}: {outcomes.Count} steps, {string.Join(", ", counts)}"
                );
                Assert.InRange(outcomes.Count, 30, 100);
                Assert.Equal(PushRun.Committed, outcomes[^1]);
            },
            TestContext.Current.CancellationToken
        );

    private sealed class Scenario(int nodeCount, bool isRollback, int clusterEdit) : IDisposable
    {
        private readonly HashSet<string> _installedPasswords = [];
        private readonly HashSet<(FakeHost, string)> _reloads = [];
        private (ConfigVersion?, string) _firstCib;
        private PushRun? _command;
        private PushRun? _rival;

        internal FakeCluster Cluster { get; } =
            isRollback
                ? new(nodeCount, (NewPassword, clusterEdit), (OldPassword, 1))
                : new(nodeCount, (OldPassword, 1));

        internal FakeHost Pusher => Cluster.Hosts[0];

        internal FakeHost Standby => Cluster.Hosts[1];

        internal string Outcome => _command!.Outcome;

        /// <summary>
        /// False if the command has fewer steps. ha3 takes the same steps as ha2, so they do not count.
        /// </summary>
        internal bool Run(int faultStep, Action<Scenario> inject, int cibWinner)
        {
            var step = 0;
            _firstCib = Pusher.Cib;
            Cluster.StepHandler = (process, name) =>
            {
                if (name == "reload")
                    NoteReload(process.Host);
                if (process.Host.Id > 2 || step++ != faultStep)
                    return;
                Cluster.Log($"fault before step {faultStep}: {name} on {process.Host.Name}");
                inject(this);
            };
            if (!isRollback)
                Cluster.Edit(Pusher, NewPassword, clusterEdit);
            _command = new PushRun(Cluster, Pusher, isRollback);
            Cluster.Clock.Run(1000, until: () => !Cluster.IsCommandRunning && !Cluster.IsStalled);
            if (step <= faultStep)
                return false;
            Cluster.Clock.Run(Cluster.Hosts.All(host => host.IsOn && !host.IsIsolated) ? 10 : 25);
            Cluster.Repair(Cluster.Hosts[cibWinner - 1]);
            Cluster.Clock.Run(5);
            for (var i = 0; i < 40 && !IsSettled(); i++)
                Cluster.Clock.Run(5);
            try
            {
                Verify();
                return true;
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"{e.Message}\n{Cluster.History}", e);
            }
        }

        internal void IsolateAndFence(FakeHost host)
        {
            Cluster.Isolate(host);
            Cluster.Clock.Schedule(20, () => Cluster.CutPower(host));
        }

        internal void Stall(double seconds, bool losesWrites)
        {
            Cluster.IsStalled = true;
            Cluster.Clock.Schedule(seconds, () =>
            {
                Cluster.IsStalled = false;
                foreach (var write in losesWrites ? [] : Cluster.DelayedWrites)
                    write();
            });
        }

        /// <summary>A change of [cluster] writes back the whole CIB that it has read, with the version.</summary>
        internal void RestoreFirstCib() => Cluster.WriteCib(Standby, _firstCib);

        internal void StartRival(bool force) => Cluster.Clock.Schedule(0, () =>
            {
                Cluster.Edit(Standby, RivalPassword, 3);
                _rival = new PushRun(Cluster, Standby, force: force);
            });

        public void Dispose() => Cluster.Dispose();

        private void NoteReload(FakeHost host)
        {
            var password = GetPassword(host.Store.Find(host.Store.Installed.Digest)!);
            _installedPasswords.Add(password);
            _reloads.Add((host, password));
        }

        private bool IsSettled() =>
            !Cluster.IsCommandRunning
            && Pusher.Cib.Version is { IsClusterPending: false } version
            && Cluster.Hosts.All(host =>
                host.Store is { IsReloadPending: false } store && store.Installed.Version == version.Number
            );

        private void Verify()
        {
            Cluster.AssertNoCrash();
            Assert.True(IsSettled(), "the cluster has not settled");
            var version = Pusher.Cib.Version!;
            var set = Pusher.Store.Find(version.Digest)!;
            var password = GetPassword(set);

            // A dcp that starts reads its node's files, even if they have an edit that was never committed.
            var servesOwnEdit = !isRollback && _command!.Process.IsKilled && password == OldPassword;
            foreach (var host in Cluster.Hosts)
            {
                Assert.Equal(version.Digest, host.Store.Installed.Digest);
                Assert.Equal(
                    host == Pusher && servesOwnEdit
                        ? Cluster.CreateSet(NewPassword, clusterEdit).Digest
                        : version.Digest,
                    host.Served.Digest
                );
                Assert.Equal((version, FakeHost.GetValue(set, "vip")), host.Cib);
                Assert.Equal(FakeHost.GetValue(set, "token"), host.CorosyncToken);
            }

            VerifyMessage(_command!, NewPassword, password);
            if (!isRollback)
                VerifyEditSurvives(Pusher, NewPassword, version);
            if (_rival is null)
            {
                // A further rollback returns to the other version.
                if (password == NewPassword)
                    Assert.Equal(OldPassword, GetPassword(Standby.Store.Find(version.PreviousDigest)!));
                return;
            }

            // If the first push has replaced the edit already, the second says so, and pushes the same files again.
            var isRepeat = _rival.Output.Contains("has replaced an edit on this node", StringComparison.Ordinal);
            if (!isRepeat)
                VerifyMessage(_rival, RivalPassword, password);
            VerifyEditSurvives(Standby, RivalPassword, version);
        }

        private void VerifyMessage(PushRun run, string pushedPassword, string finalPassword)
        {
            if (run.Outcome == PushRun.Unchanged)
            {
                Assert.True(run.HasFailed);
                Assert.DoesNotContain(pushedPassword, _installedPasswords);
            }
            else if (run.Outcome == PushRun.Unknown)
                Assert.True(run.HasFailed);
            else if (run.Outcome == PushRun.Committed && finalPassword != pushedPassword)
                Assert.Equal(PushRun.Committed, (run == _rival ? _command : _rival)?.Outcome);
            Assert.All(run.ActiveNodes, host => Assert.Contains((host, pushedPassword), _reloads));
        }

        /// <summary>The edit is in place, or in a saved copy, or one rollback away.</summary>
        private static void VerifyEditSurvives(FakeHost host, string password, ConfigVersion version)
        {
            var savedDirectory = host.Store.SavedDirectory;
            var copies = Directory.Exists(savedDirectory) ? Directory.GetFiles(savedDirectory) : [];
            Assert.True(
                GetPassword(host.ReadFiles()) == password
                    || copies.Any(copy =>
                        File.ReadAllText(copy).Contains($"password={password}", StringComparison.Ordinal)
                    )
                    || (host.Store.Find(version.PreviousDigest) is { } previous && GetPassword(previous) == password),
                $"the edit on {host.Name} is lost"
            );
        }

        private static string GetPassword(ConfigSet set) => FakeHost.GetValue(set, "password");
    }
}
