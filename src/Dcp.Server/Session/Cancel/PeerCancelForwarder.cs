using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Passes cancel requests on to the peer whose client they are meant for ([peers]). A request is passed on at most
/// three times, so that peers with contradicting configurations cannot send it in circles. Any thread.
/// </summary>
internal sealed class PeerCancelForwarder
{
    private readonly ConcurrentDictionary<int, int> _inFlightByPeer = new();

    /// <summary>
    /// Limits of simultaneous requests to each peer. A reload that changes the limit creates new entries.
    /// </summary>
    private readonly ConcurrentDictionary<(int Peer, int Size), SemaphoreSlim> _semaphoresByPeer = new();

    /// <summary>The number of requests that are being passed on to a peer.</summary>
    internal int GetInFlightCount(int peerId) => _inFlightByPeer.GetValueOrDefault(peerId);

    /// <summary>The peer that the request belongs to; null if that is this process or unknown.</summary>
    internal static PeerConfig? FindPeer(SessionHost host, StartupPacket packet)
    {
        var peerId = host.CancelKeys.GetPeerId(packet.ProcessId);
        return peerId == 0 || peerId == host.Settings.PeerId
            ? null
            : host.Registry.Config.Peers.GetValueOrDefault(peerId);
    }

    /// <summary>
    /// Passes the request on. True if the peer has confirmed it. On the reactor of the canceling connection.
    /// </summary>
    internal async Task<bool> ForwardAsync(ClientSession session, PeerConfig peer, StartupPacket packet)
    {
        var secret = packet.CancelKey.ToArray();
        if ((secret[CancelKeys.HopCountOffset] & CancelKeys.MaxHops) == 0)
            return false;
        secret[CancelKeys.HopCountOffset]--;
        var maxInFlight = peer.PoolSize ?? session.Host.Settings.DefaultPoolSize;
        var semaphore =
            maxInFlight > 0
                ? _semaphoresByPeer.GetOrAdd((peer.Id, maxInFlight), static key => new SemaphoreSlim(key.Size))
                : null;
        if (semaphore is not null)
            await semaphore.WaitAsync();
        _inFlightByPeer.AddOrUpdate(peer.Id, 1, (_, count) => count + 1);
        try
        {
            return await SendAsync(session, peer, packet.ProcessId, secret);
        }
        finally
        {
            _inFlightByPeer.AddOrUpdate(peer.Id, 0, (_, count) => count - 1);
            semaphore?.Release();
        }
    }

    private static async Task<bool> SendAsync(ClientSession session, PeerConfig peer, int processId, byte[] secret)
    {
        var settings = session.Host.Settings;
        var timeout =
            settings.CancelWaitTimeout > TimeSpan.Zero ? settings.CancelWaitTimeout : settings.EffectiveConnectTimeout;
        foreach (var endPoint in await session.Host.Pools.Resolver.ResolveAsync(peer.Target))
        {
            var result = await session.Reactor.ConnectAsync(endPoint, SocketOptions.From(settings), timeout);
            if (result.Connection is { } connection)
                return await CancelRequest.SendAsync(connection, processId, secret, timeout);
        }

        return false;
    }
}
