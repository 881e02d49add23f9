using System.Net;
using Dcp.Net;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A relay that puts a database at a distance. Like a local proxy, it accepts connections at once, and the first
/// response also waits for TCP's handshake with the database.
/// </summary>
internal sealed class DistantLink
{
    private readonly World _world;
    private readonly IPEndPoint _database;
    private int _connectionCount;
    private int _lostCount;
    private bool _resetsLostFlows;

    internal DistantLink(World world, string address, string databaseAddress, int milliseconds)
    {
        (_world, _database, Milliseconds) = (world, new(IPAddress.Parse(databaseAddress), 5432), milliseconds);
        MemoryPeer.Listen(world.Network, new IPEndPoint(IPAddress.Parse(address), 5432), near => _ = RelayAsync(near));
    }

    /// <summary>The round trip of new connections.</summary>
    internal int Milliseconds { get; set; }

    /// <summary>Acts as a firewall that forgets all open connections.</summary>
    /// <param name="resets">It answers their packets with a reset, instead of dropping them.</param>
    internal void LoseFlows(bool resets) => (_lostCount, _resetsLostFlows) = (_connectionCount, resets);

    private async Task RelayAsync(MemoryPeer near)
    {
        var (reactor, number) = (_world.Network.TestReactor, ++_connectionCount);
        var roundTrip = TimeSpan.FromMilliseconds(Milliseconds);
        TaskCompletionSource handshake = new();
        reactor.Schedule(roundTrip, handshake.SetResult);
        await handshake.Task;
        var result = await reactor.ConnectAsync(_database, SocketSettings.Default, TimeSpan.FromMinutes(1));
        if (result.Connection is not { } connection)
        {
            near.Abort();
            return;
        }

        MemoryPeer far = new(_world.Network, connection);
        Forward(near, far, number, roundTrip / 2);
        Forward(far, near, number, roundTrip / 2);
    }

    private void Forward(MemoryPeer from, MemoryPeer to, int number, TimeSpan delay)
    {
        Queue<(byte[] Bytes, bool IsLast)> packets = [];
        from.ActivityHandler = _ =>
        {
            packets.Enqueue((from.ReadBuffered(from.Available), !from.Connection.IsAlive));
            _world.Network.TestReactor.Schedule(delay, Deliver);
        };
        from.ActivityHandler(from);

        void Deliver()
        {
            var (bytes, isLast) = packets.Dequeue();
            if (to.Connection.IsClosed)
                return;
            if (number > _lostCount)
                to.Write(bytes);
            else if (_resetsLostFlows)
                from.Abort();
            if (!isLast && !from.Connection.IsClosed)
                return;
            to.Close();
            from.Close();
        }
    }
}
