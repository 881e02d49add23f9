using System.Net;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Hosting;
using Dcp.Simulation;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Frontends;

/// <summary>
/// A frontend in front of servers that echo with their name as a prefix, all in one process: time stands still unless
/// the test lets it pass.
/// </summary>
internal sealed class TcpProxyWorld : IAsyncDisposable
{
    internal static readonly IPEndPoint FrontendEndPoint = new(IPAddress.Parse("10.0.0.9"), 5433);

    private readonly Dictionary<string, Dcp.Net.Listener> _listeners = [];
    private readonly List<MemoryPeer> _clients = [];

    private TcpProxyWorld(string section, int reactors, int? seed)
    {
        Network = new MemoryTransport(new MemorySettings { ReactorCount = reactors, Seed = seed });
        var (config, problems) = ConfigLoader.LoadText(FormatConfig(section), "t.ini");
        Assert.True(config is not null, string.Join('\n', problems));
        Pooler = new Pooler(config, Network, Log);
    }

    internal MemoryTransport Network { get; }

    internal Pooler Pooler { get; }

    internal LogLines Log { get; } = new();

    internal Frontend Frontend => Pooler.Frontends.All[0];

    /// <summary>Connections of servers by the server's letter, in the order in which they came.</summary>
    internal Dictionary<string, List<MemoryPeer>> Servers { get; } = [];

    /// <summary>Log lines about ended connections.</summary>
    internal IEnumerable<string> SessionLogLines =>
        Log.Lines.Where(line => line.Contains("] in in/", StringComparison.Ordinal));

    /// <param name="servers">Letters of servers that are there from the start.</param>
    internal static TcpProxyWorld Start(string section, string servers = "ab", int reactors = 1, int? seed = null)
    {
        TcpProxyWorld world = new(section, reactors, seed);
        foreach (var letter in servers)
            world.StartServer($"{letter}");
        var startTask = world.Pooler.StartAsync();
        Assert.True(startTask.IsCompletedSuccessfully, startTask.Exception?.ToString());
        world.Network.Run();
        return world;
    }

    internal static IPEndPoint GetAddress(string letter) => new(IPAddress.Parse($"10.0.1.{letter[0] - 'a' + 1}"), 6432);

    /// <summary>The server listens, and answers each portion of bytes with its letter and the bytes.</summary>
    internal void StartServer(string letter, Action<MemoryPeer>? script = null)
    {
        Servers.TryAdd(letter, []);
        _listeners[letter] = MemoryPeer.Listen(Network, GetAddress(letter), peer =>
        {
            Servers[letter].Add(peer);
            peer.ActivityHandler = script
                ?? (
                    server =>
                    {
                        if (server.Available > 0)
                            server.Write([
                                .. Encoding.ASCII.GetBytes(letter),
                                .. server.ReadBuffered(server.Available),
                            ]);
                    }
                );
        });
    }

    /// <summary>The server's host refuses new connections; existing ones continue.</summary>
    internal void StopListening(string letter)
    {
        _ = _listeners[letter].UnbindAsync().AsTask();
        Network.Run();
    }

    internal MemoryPeer Connect(EndPoint? from = null)
    {
        var peer = MemoryPeer.Connect(Network, FrontendEndPoint, from);
        _clients.Add(peer);
        return peer;
    }

    /// <summary>Connects, sends a message and returns the response.</summary>
    internal string RoundTrip(string message = "x", EndPoint? from = null)
    {
        var peer = Connect(from);
        peer.Write(message);
        return Encoding.ASCII.GetString(peer.ReadAll());
    }

    internal void AdvanceSeconds(double seconds) => Network.Advance(TimeSpan.FromSeconds(seconds));

    /// <summary>Disconnects all clients, and checks that nothing of them is left.</summary>
    internal void AssertClean()
    {
        foreach (var client in _clients)
            client.Close();
        Network.Run();

        // Clients that waited in the queue only get a server now, and must disconnect as well.
        for (var round = 0; round < 2; round++)
        {
            foreach (var server in Servers.Values.SelectMany(peers => peers))
                server.Close();
            AdvanceSeconds(10);
        }

        Assert.Equal(0, Frontend.ClientCount);
        Assert.Equal(0, Frontend.ActiveCount);
        Assert.Equal(0, Frontend.WaitingCount);
        Assert.All(Frontend.Targets.States, target => Assert.Equal(0, target.ConnectionCount));
        Assert.Equal(0, Network.Reactors.Sum(reactor => reactor.BlockPool.RentedCount));
        Frontend.Targets.Stop();
        AdvanceSeconds(10);
        Assert.Equal(0, Network.Reactors.Sum(reactor => reactor.ConnectionCount));
        Assert.DoesNotContain(Log.Lines, line => line.Contains("internal error", StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync() => Pooler.DisposeAsync();

    private static string FormatConfig(string section) =>
        $"""
            [databases]
            [pgbouncer]
            listen_addr = {FrontendEndPoint.Address}
            unix_socket_dir =
            auth_type = any
            admin_users = boss
            [frontend in]
            bind = {FrontendEndPoint}
            {section}
            """;
}
