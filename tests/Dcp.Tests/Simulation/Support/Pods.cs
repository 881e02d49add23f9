using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Tests.Config;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Several poolers with one configuration in a <see cref="World"/>, and the DNS name that lists them.
/// </summary>
internal sealed class Pods(string settings = "", int? seed = null) : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Dictionary<int, Pooler> _poolers = [];

    /// <summary>The shared network, database and log. The world's own pooler is not one of the peers.</summary>
    internal World World { get; } = World.Start(new WorldOptions { ReactorCount = 2, Seed = seed });

    /// <summary>The numbers of the pods that DNS lists; null while DNS fails.</summary>
    internal int[]? PodsInDns { get; set; } = [];

    internal Pooler this[int pod] => _poolers[pod];

    internal static IPAddress GetAddress(int pod) => IPAddress.Parse($"10.0.1.{pod}");

    /// <summary>Starts these pods, and adds them to DNS.</summary>
    internal void StartAndAddToDns(params int[] pods)
    {
        PodsInDns = [.. PodsInDns!, .. pods];
        foreach (var pod in pods)
            Start(pod);
    }

    internal void Start(int pod, char keyDigit = 'a')
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"""
            [databases]
            app = host=10.0.0.1
            [pgbouncer]
            listen_addr = {GetAddress(pod)}
            unix_socket_dir =
            auth_type = trust
            auth_file = {_folder.Write("users", $"\"alice\" \"{World.Password}\"")}
            pool_mode = transaction
            peer_dns_name = dcp-peers
            peer_key_file = {_folder.Write("key", new string(keyDigit, 64))}
            {settings}
            """,
            "dcp.ini"
        );
        Assert.Empty(problems);
        var pooler = _poolers[pod] = new Pooler(config!, World.Network, World.Log);
        pooler.Peers.DnsLookup = _ =>
            PodsInDns is null
                ? Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain))
                : Task.FromResult(Array.ConvertAll(PodsInDns, GetAddress));
        Assert.True(pooler.StartAsync().IsCompletedSuccessfully);
        World.Run();
    }

    /// <summary>Directs new clients to this pod, and returns the world.</summary>
    internal World ConnectingTo(int pod)
    {
        World.PoolerEndPoint = new IPEndPoint(GetAddress(pod), 6432);
        return World;
    }

    public async ValueTask DisposeAsync()
    {
        await World.DisposeAsync();
        _folder.Dispose();
    }
}
