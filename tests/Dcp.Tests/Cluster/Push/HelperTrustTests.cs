using System.Text;
using System.Text.Json;
using Dcp.Cluster.Distribution;
using Dcp.Server.Cluster;

namespace Dcp.Tests.Cluster.Push;

/// <summary>
/// The helper's answer to senders without the cluster's key, and to files that lead out of its directory.
/// </summary>
public sealed class HelperTrustTests
{
    [Theory]
    [InlineData(nameof(SyncAction.Check))]
    [InlineData(nameof(SyncAction.Install))]
    [InlineData(nameof(SyncAction.UpdateCorosync))]
    public Task A_request_without_the_key_writes_nothing(string action) =>
        RunAsync(cluster =>
        {
            var steps = RecordSteps(cluster);
            Send(cluster, new SyncMessage(Guid.NewGuid(), SyncAction.Describe));
            SyncMessage request = new(Guid.NewGuid(), Enum.Parse<SyncAction>(action))
            {
                Set = cluster.CreateSet("other", 1),
                Force = true,
                Challenges = [.. Decode(cluster).SelectMany(reply => reply.Challenges ?? [])],
            };

            Send(cluster, request);
            SendBytes(cluster, new SyncCodec([9]).Encode(request));

            Assert.Empty(steps);
            Assert.Equal(
                4,
                Decode(cluster).Count(reply => reply.Error?.Contains("not signed", StringComparison.Ordinal) == true)
            );
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Recorded_requests_cannot_be_replayed(bool restartsHelper) =>
        RunAsync(cluster =>
        {
            cluster.Edit(cluster.Hosts[0], "new", 2);
            Assert.Equal(PushRun.Committed, Push(cluster).Outcome);
            if (restartsHelper)
                cluster.RestartHelper(cluster.Hosts[1]);
            var steps = RecordSteps(cluster);

            foreach (var message in cluster.Messages.ToList())
                SendBytes(cluster, message);

            Assert.Empty(steps);
        });

    [Theory]
    [InlineData("null")]
    [InlineData("[")]
    [InlineData("""{"Id":"00000000-0000-0000-0000-000000000000","Action":"Fetch","Digest":"../installed"}""")]
    [InlineData("""{"Id":"00000000-0000-0000-0000-000000000000","Action":99}""")]
    [InlineData("""{"Id":"00000000-0000-0000-0000-000000000000","Action":"Check","Set":{"Files":{"a":null}}}""")]
    public Task A_malformed_message_does_not_stop_the_helper(string text) =>
        RunAsync(cluster =>
        {
            SendBytes(cluster, Encoding.UTF8.GetBytes(text));

            Assert.Equal(2, Push(cluster).ActiveNodes.Count);
        });

    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "other")]
    public Task A_new_node_takes_served_files_only_from_a_signed_reply(bool isSigned, string expected) =>
        RunAsync(cluster =>
        {
            var (peer, newNode) = (cluster.Hosts[0], cluster.Hosts[1]);
            peer.IsHelperFrozen = true;
            newNode.Store.Clear();
            cluster.Clock.Run(10, until: () => cluster.Messages.Count > 0);
            var reply = Decode(cluster).Single() with { From = "ha1", Set = cluster.CreateSet("other", 1) };

            SendBytes(cluster, new SyncCodec(isSigned ? cluster.Key : [9]).Encode(reply));

            Assert.Equal(expected, FakeHost.GetValue(newNode.ReadFiles(), "password"));
        });

    [Fact]
    public Task A_dry_run_leaves_every_file_as_it_is() =>
        RunAsync(cluster =>
        {
            cluster.Edit(cluster.Hosts[0], "new", 2);
            var before = ListFiles();

            Assert.Contains("valid on ha1, ha2", Push(cluster, isDryRun: true).Output, StringComparison.Ordinal);

            Assert.Equal(before, ListFiles());

            List<(string, DateTime)> ListFiles() =>
                [
                    .. from host in cluster.Hosts
                    from path in Directory.GetFileSystemEntries(
                        $"{host.ConfigPath}/..",
                        "*",
                        SearchOption.AllDirectories
                    )
                    select (path, File.GetLastWriteTimeUtc(path)),
                ];
        });

    [Fact]
    public Task A_dry_run_finds_a_read_only_disk() =>
        RunAsync(cluster =>
        {
            cluster.Edit(cluster.Hosts[0], "new", 1);
            cluster.Hosts[1].IsReadOnly = true;

            Assert.Contains("ha2: cannot write", Push(cluster, isDryRun: true).Output, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_node_with_a_link_in_place_of_a_shared_file_refuses_even_a_forced_push() =>
        RunAsync(cluster =>
        {
            var link = $"{cluster.Hosts[1].ConfigPath}/app.ini";
            File.Move(link, $"{cluster.Hosts[1].ConfigPath}/../own.ini");
            File.CreateSymbolicLink(link, "../own.ini");
            cluster.Edit(cluster.Hosts[0], "new", 1);

            var run = Push(cluster);

            Assert.Equal(PushRun.Unchanged, run.Outcome);
            Assert.Contains($"{link} is a symbolic link", run.Output, StringComparison.Ordinal);
            Assert.Contains("password=old", File.ReadAllText(link), StringComparison.Ordinal);
        });

    [Fact]
    public Task An_unsigned_reply_does_not_count() =>
        RunAsync(cluster =>
        {
            cluster.Hosts[1].IsHelperFrozen = true;
            cluster.Start(cluster.Hosts[1], async process =>
            {
                using var channel = process.OpenChannel([9]);
                while (true)
                {
                    foreach (
                        var request in (await channel.ReceiveAsync(TimeSpan.FromSeconds(1))).Where(message =>
                            message.From is null
                        )
                    )
                        await channel.SendAsync(
                            new SyncMessage(request.Id, request.Action) { From = "ha2", Error = "no" },
                            default
                        );
                }
            });

            Assert.Equal(PushRun.Committed, Push(cluster).Outcome);
        });

    private static Task RunAsync(Action<FakeCluster> test) =>
        Task.Run(
            () =>
            {
                using FakeCluster cluster = new(2, ("old", 1));
                test(cluster);
                cluster.AssertNoCrash();
            },
            TestContext.Current.CancellationToken
        );

    private static PushRun Push(FakeCluster cluster, bool isDryRun = false)
    {
        PushRun run = new(cluster, cluster.Hosts[0], force: true, isDryRun: isDryRun);
        cluster.Clock.Run(100);
        return run;
    }

    /// <summary>Collects everything that the helpers do, except for their replies.</summary>
    private static List<string> RecordSteps(FakeCluster cluster)
    {
        List<string> steps = [];
        cluster.StepHandler = (_, step) => steps.AddRange(step == "send" ? [] : [step]);
        return steps;
    }

    private static void Send(FakeCluster cluster, SyncMessage message) =>
        SendBytes(cluster, JsonSerializer.SerializeToUtf8Bytes(message, SyncJson.Default.SyncMessage));

    private static void SendBytes(FakeCluster cluster, byte[] message)
    {
        cluster.Start(cluster.Hosts[0], process => process.TrySendAsync(message));
        cluster.Clock.Run(1);
    }

    private static IEnumerable<SyncMessage> Decode(FakeCluster cluster) =>
        cluster.Messages.Select(bytes => new SyncCodec(cluster.Key).Decode(new GroupEvent.Message(default, bytes))!);
}
