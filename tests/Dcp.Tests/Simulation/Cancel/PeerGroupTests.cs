using System.Net;
using Dcp.Server.Admin;
using Dcp.Tests.Config;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Poolers that find each other by one DNS name pass cancel requests on, and divide a limit.</summary>
public sealed class PeerGroupTests
{
    [Theory]
    [InlineData(StartupCode.Protocol30, 1)]
    [InlineData(StartupCode.Protocol32, 2)]
    public async Task A_cancel_request_reaches_its_client_through_any_pod(int protocolVersion, int seed)
    {
        await using Pods pods = new(seed: seed);
        pods.StartAndAddToDns(1, 2, 3);
        var bystander = StartSleepingClient(pods, 2);
        foreach (
            var (homePod, entryPod) in pods.PodsInDns!.SelectMany(
                _ => pods.PodsInDns!,
                (homePod, entryPod) => (homePod, entryPod)
            )
        )
        {
            var client = pods.ConnectingTo(homePod).Connect();
            client.ProtocolVersion = protocolVersion;
            client.LogIn("alice", "app", World.Password);
            pods.World.Run();
            client.SendQuery("sleep 600000");
            pods.World.Run();
            AssertCanceled(pods, client, entryPod);
        }

        Assert.Equal((0, 9), (bystander.ResponseCount, pods.World.Database.CancelCount));
        Assert.Equal(0, pods.World.Log.Count("internal error"));
    }

    [Fact]
    public async Task A_wrong_secret_cancels_nothing()
    {
        await using Pods pods = new();
        pods.StartAndAddToDns(1, 2);
        var client = StartSleepingClient(pods, 1);
        var secret = client.CancelKey.ToArray();
        secret[0]++;

        var canceller = pods.ConnectingTo(2).Connect();
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, secret));
        pods.World.Run();

        Assert.Equal(
            (true, 0, 1),
            (canceller.IsClosed, client.ResponseCount, pods.World.Log.Count("failed cancel request"))
        );
    }

    [Fact]
    public async Task A_pod_that_has_started_since_the_last_poll_is_asked_too()
    {
        await using Pods pods = new();
        pods.StartAndAddToDns(1);
        pods.World.AdvanceSeconds(1);
        pods.StartAndAddToDns(2);

        Assert.Empty(pods[1].Host.PeerGroup!.OtherPeers);
        AssertCanceled(pods, StartSleepingClient(pods, 2), entryPod: 1);
    }

    [Fact]
    public async Task A_pod_that_shuts_down_is_reached_after_DNS_has_dropped_it()
    {
        await using Pods pods = new();
        pods.StartAndAddToDns(1, 2);
        var client = StartSleepingClient(pods, 2);
        pods[2].Shutdown(ShutdownMode.WaitForServers);
        pods.PodsInDns = [1];
        pods.World.AdvanceSeconds(30);

        Assert.Null(pods.ConnectingTo(2).TryConnect());
        AssertCanceled(pods, client, entryPod: 1);
    }

    [Fact]
    public async Task A_silent_pod_and_failing_DNS_delay_no_request()
    {
        await using Pods pods = new();
        pods.World.Network.Blackhole(new IPEndPoint(Pods.GetAddress(9), 6433));
        pods.PodsInDns = [9];
        pods.StartAndAddToDns(1, 2);
        pods.PodsInDns = null;
        pods.World.AdvanceSeconds(100);

        AssertCanceled(pods, StartSleepingClient(pods, 2), entryPod: 1);
    }

    [Fact]
    public async Task A_pod_with_another_key_is_rejected_and_logged_once()
    {
        await using Pods pods = new();
        pods.PodsInDns = [2];
        pods.StartAndAddToDns(1);
        pods.Start(2, keyDigit: 'b');
        var client = StartSleepingClient(pods, 1);

        pods.ConnectingTo(2).Cancel(client);
        pods.ConnectingTo(2).Cancel(client);
        pods.World.Run();

        Assert.Equal((0, 2), (client.ResponseCount, pods.World.Log.Count("failed cancel request")));
        Assert.Equal(1, pods.World.Log.Count("check that all peers have the same peer_key_file"));
    }

    [Fact]
    public async Task A_captured_request_reveals_no_key_and_cannot_be_replayed()
    {
        await using Pods pods = new();
        pods.PodsInDns = [9];
        pods.StartAndAddToDns(1);
        pods.Start(2);
        var client = StartSleepingClient(pods, 2);
        IPEndPoint homeEndPoint = new(Pods.GetAddress(2), 6433);
        var originalConnection = MemoryPeer.Connect(pods.World.Network, homeEndPoint);
        pods.World.Run();
        var greeting = originalConnection.ReadBuffered(originalConnection.Available);
        MemoryPeer? recorder = null;
        MemoryPeer.Listen(pods.World.Network, new IPEndPoint(Pods.GetAddress(9), 6433), peer =>
            (recorder = peer).Write(greeting)
        );
        pods.ConnectingTo(1).Cancel(client);
        pods.World.Run();
        var request = recorder!.ReadBuffered(recorder.Available);

        MemoryPeer.Connect(pods.World.Network, homeEndPoint).Write(request);
        pods.World.Run();
        Assert.Equal((-1, 0), (request.AsSpan().IndexOf(client.CancelKey.Span), client.ResponseCount));

        // The request works on the connection whose greeting it answers.
        originalConnection.Write(request);
        pods.World.Run();
        Assert.Equal(SqlState.QueryCanceled, client.ReadResponse().SqlState);
    }

    [Fact]
    public async Task A_pod_is_ready_when_DNS_lists_it_or_after_half_a_minute()
    {
        await using Pods pods = new();
        pods.Start(1);
        pods.Start(2);
        Assert.Equal("peer_dns_name does not list this dcp yet", pods[1].Host.NotReadyReason);

        pods.PodsInDns = [1];
        pods.World.AdvanceSeconds(3);
        Assert.Equal((true, false), (pods[1].Host.NotReadyReason is null, pods[2].Host.NotReadyReason is null));
        pods.World.AdvanceSeconds(28);
        Assert.Null(pods[2].Host.NotReadyReason);
    }

    [Fact]
    public async Task Max_host_connections_is_divided_by_the_current_number_of_pods()
    {
        await using Pods pods = new("max_host_connections = 6\npeer_divide_limit = 1");
        var database = pods.World.Database;
        pods.StartAndAddToDns(1);
        pods.ConnectingTo(1).OccupyServers(8);
        Assert.Equal(6, database.Backends.Count);

        pods.StartAndAddToDns(2, 3);
        pods.World.AdvanceSeconds(3);
        Assert.Equal(2, database.Backends.Count);
        foreach (var pod in (int[])[1, 1, 1, 1, 2, 2, 2])
            StartSleepingClient(pods, pod);
        Assert.Equal(4, database.Backends.Count);

        pods.PodsInDns = [1, 2];
        pods.World.AdvanceSeconds(3);
        Assert.Equal(6, database.Backends.Count);
    }

    [Theory]
    [InlineData("peer_key_file =", "requires peer_key_file")]
    [InlineData("peer_key_file = /nowhere", "containing 64 to 128 hexadecimal digits")]
    [InlineData("peer_dns_name = dcp:6433", "expected a host name")]
    [InlineData("listen_addr =", "requires listen_addr")]
    [InlineData("peer_port = 6432", "differs from listen_port")]
    [InlineData("peer_id = 1", "use only one of the two")]
    [InlineData("peer_divide_limit = 1", "no effect without max_host_connections")]
    [InlineData("peer_divide_limit = 1\npeer_dns_name =", "requires peer_dns_name")]
    public void An_error_in_the_settings_is_reported(string line, string expected)
    {
        using TempFolder folder = new();
        var (_, problems) = ConfigText.Load(
            $"[databases]\na = host=x user=u\n[pgbouncer]\n{ConfigText.MinimalSettings}\nlisten_addr = *\npeer_dns_name = dcp\n"
                + $"peer_key_file = {folder.Write("key", new string('a', 64))}\n{line}"
        );

        Assert.Contains(
            expected,
            Assert.Single(problems, one => !one.Contains(": note: ", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    private static SimClient StartSleepingClient(Pods pods, int pod)
    {
        var client = pods.ConnectingTo(pod).Login();
        client.SendQuery("sleep 600000");
        pods.World.Run();
        return client;
    }

    /// <summary>No time passes, so nothing may wait for a timeout.</summary>
    private static void AssertCanceled(Pods pods, SimClient client, int entryPod)
    {
        var canceller = pods.ConnectingTo(entryPod).Cancel(client);
        pods.World.Run();
        Assert.Equal((SqlState.QueryCanceled, true), (client.ReadResponse().SqlState, canceller.IsClosed));
    }
}
