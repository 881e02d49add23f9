using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>
/// The dcp processes that peer_dns_name resolves to. DNS alone defines the group: there are no ids and no membership
/// protocol. A cancel request for an unknown client goes to all of them. On any reactor.
/// </summary>
/// <param name="isLocalAddress">Returns whether an address is one of this process. It may block.</param>
internal sealed class PeerGroup(SessionHost host, Resolver resolver, Func<IPAddress, bool> isLocalAddress)
{
    /// <summary>Limit of pending requests, so that random keys cannot flood the peers.</summary>
    private const int MaxInFlight = 256;

    /// <summary>A platform may remove an address while its dcp still finishes transactions.</summary>
    private static readonly TimeSpan s_peerRetention = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Maximum time that readiness waits for DNS to list this process. Some platforms list only ready pods, so the wait
    /// must end.
    /// </summary>
    private static readonly TimeSpan s_maxUnlistedTime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly TimeProvider _clock = host.Reactors[0].Clock;
    private readonly long _startedAt = host.Reactors[0].Clock.GetTimestamp();

    /// <summary>The other peers, with the time at which DNS last listed each.</summary>
    private readonly Dictionary<IPEndPoint, long> _lastSeenAtByPeer = [];
    private volatile IPEndPoint[] _otherPeers = [];
    private volatile bool _wasListedInDns;
    private int _inFlightCount;

    /// <summary>The other peers that DNS lists now.</summary>
    internal IReadOnlyList<IPEndPoint> OtherPeers => _otherPeers;

    /// <summary>The peers cannot know this process yet, so cancel requests for its clients would be lost.</summary>
    internal bool IsUnlisted => !_wasListedInDns && _clock.GetElapsedTime(_startedAt) < s_maxUnlistedTime;

    /// <summary>All peers that DNS lists, which may include this process.</summary>
    internal static async Task<IPEndPoint[]> LookUpAsync(Resolver resolver, PoolerSettings settings)
    {
        Target target = new(settings.PeerDnsName, settings.PeerPort);
        IPEndPoint[] resolvedPeers = [.. (await resolver.ResolveAsync(target)).Cast<IPEndPoint>()];

        // A pod with both kinds of address counts once.
        var family = resolvedPeers.Any(peer => peer.AddressFamily == AddressFamily.InterNetwork)
            ? AddressFamily.InterNetwork
            : AddressFamily.InterNetworkV6;
        return [.. resolvedPeers.Where(peer => peer.AddressFamily == family).Distinct()];
    }

    /// <summary>Looks the name up, unless that has just happened. If DNS fails, the last response is kept.</summary>
    internal async Task RefreshAsync()
    {
        var listedPeers = await LookUpAsync(resolver, host.Settings);
        var otherPeers = await Reactor.Current!.OffloadAsync(() =>
            Array.FindAll(listedPeers, peer => !isLocalAddress(peer.Address))
        );
        lock (_lock)
        {
            _otherPeers = otherPeers;
            _wasListedInDns |= otherPeers.Length < listedPeers.Length;
            foreach (var peer in otherPeers)
                _lastSeenAtByPeer[peer] = _clock.GetTimestamp();
            foreach (var (peer, seenAt) in _lastSeenAtByPeer)
            {
                if (_clock.GetElapsedTime(seenAt) > s_peerRetention)
                    _lastSeenAtByPeer.Remove(peer);
            }
        }
    }

    /// <summary>Asks all peers at once to cancel a client's query. True as soon as one has the client.</summary>
    internal async Task<bool> CancelAsync(int processId, byte[] secret)
    {
        try
        {
            if (Interlocked.Increment(ref _inFlightCount) > MaxInFlight || secret.Length > PeerCall.MaxSecretLength)
                return false;
            var peers = GetKnownPeers();
            return await AnySucceedsAsync([.. peers.Select(CallAsync), CallNewPeersAsync(peers)]);
        }
        finally
        {
            Interlocked.Decrement(ref _inFlightCount);
        }

        // The client may be on a peer that has started since the last lookup.
        async Task<bool> CallNewPeersAsync(IPEndPoint[] calledPeers)
        {
            await RefreshAsync();
            return await AnySucceedsAsync([.. GetKnownPeers().Except(calledPeers).Select(CallAsync)]);
        }

        async Task<bool> CallAsync(IPEndPoint peer)
        {
            var settings = host.Settings;
            if (settings.PeerKey is not { } key)
                return false;
            var result = await Reactor.Current!.ConnectAsync(peer, SocketOptions.From(settings), s_connectTimeout);
            if (result.Connection is not { } connection)
                return false;
            using PeerCall call = new(connection, s_responseTimeout);
            return await call.SendRequestAsync(key, processId, secret);
        }
    }

    private static async Task<bool> AnySucceedsAsync(List<Task<bool>> calls)
    {
        while (calls.Count > 0)
        {
            var completedCall = await Task.WhenAny(calls);
            if (await completedCall)
                return true;
            calls.Remove(completedCall);
        }

        return false;
    }

    private IPEndPoint[] GetKnownPeers()
    {
        lock (_lock)
            return [.. _lastSeenAtByPeer.Keys];
    }
}
