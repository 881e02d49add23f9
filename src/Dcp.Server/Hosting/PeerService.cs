using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config.Hba;
using Dcp.Server.Session;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Runs this process as one of the peers of peer_dns_name: polls DNS, divides the limit, and answers at peer_port. That
/// port stays open during a shutdown, when the clients' port is closed but transactions still run.
/// </summary>
internal sealed class PeerService(SessionHost host, Transport transport)
{
    /// <summary>Limit of connections at peer_port, where any program can connect.</summary>
    private const int MaxConnections = 1024;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_dnsCacheTtl = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_warningInterval = TimeSpan.FromMinutes(1);

    private readonly List<IPEndPoint> _unopenedEndPoints = [];
    private string _loggedPeersText = "";
    private long _nextWarningAt = long.MinValue;
    private int _connectionCount;

    /// <summary>Looks up a name; null for the operating system's own lookup.</summary>
    internal Func<string, Task<IPAddress[]>>? DnsLookup { get; set; }

    /// <param name="localEndPoints">The addresses at which clients are accepted.</param>
    internal void Start(IEnumerable<EndPoint> localEndPoints)
    {
        if (host.Settings.PeerDnsName.Length == 0)
            return;
        IPAddress[] addresses = [.. localEndPoints.OfType<IPEndPoint>().Select(endPoint => endPoint.Address)];
        var hasWildcard = addresses.Contains(IPAddress.Any) || addresses.Contains(IPAddress.IPv6Any);
        var firstReactor = transport.Reactors[0];
        PeerGroup group = new(
            host,
            new Resolver(firstReactor.Clock, () => s_dnsCacheTtl, DnsLookup, host.Log),
            address =>
                addresses.Contains(address)
                || (hasWildcard && LocalNetworks.Shared.Contains(address, wholeNetworks: false))
        );
        host.PeerGroup = group;
        host.CancelOnOtherNodes = group.CancelAsync;
        _unopenedEndPoints.AddRange(addresses.Select(address => new IPEndPoint(address, host.Settings.PeerPort)));
        _unopenedEndPoints.RemoveAll(TryListen);
        firstReactor.Post(Poll);

        void Poll() => _ = host.Log.WatchAsync(PollAsync(), "peers");

        async Task PollAsync()
        {
            try
            {
                await group.RefreshAsync();
                _unopenedEndPoints.RemoveAll(TryListen);
                ApplyPeers(group.OtherPeers);
            }
            finally
            {
                firstReactor.Schedule(s_pollInterval, Poll);
            }
        }
    }

    private void ApplyPeers(IReadOnlyList<IPEndPoint> otherPeers)
    {
        var text = string.Join(", ", otherPeers.Select(peer => $"{peer.Address}").Order(StringComparer.Ordinal));
        if (text != _loggedPeersText)
            host.Log.Note($"peers of {host.Settings.PeerDnsName}: {(text.Length > 0 ? text : "none")}");
        _loggedPeersText = text;

        // This process counts even while DNS does not list it.
        host.Registry.HostLimits.DivideAmongPeers(otherPeers.Count + 1);
    }

    private bool TryListen(IPEndPoint endPoint)
    {
        var name = InheritedSockets.GetKey(endPoint);
        try
        {
            // The port is shared with a process that takes over. Until that process has all clients, each passes
            // requests to the other.
            transport.Listen(endPoint, ListenSettings.Default with { ReusePort = true }, Accept);
            _ = host.Log.Problems.Resolve(ProblemKind.Listen, name);
            return true;
        }
        catch (SocketException exception)
        {
            var text =
                $"peer_port: cannot listen on {endPoint}: {ListenAddresses.DescribeFailure(endPoint, exception)}";
            host.Log.AddProblem(ListenFailures.CreateProblem(name, text) with { Severity = Severity.Warning });
            return false;
        }
    }

    private void Accept(Connection connection) => _ = host.Log.WatchAsync(HandleAsync(connection), "peers");

    private async Task HandleAsync(Connection connection)
    {
        using PeerCall peerCall = new(connection, s_requestTimeout);
        try
        {
            var remoteAddress = (connection.RemoteEndPoint as IPEndPoint)?.Address;
            if (Interlocked.Increment(ref _connectionCount) > MaxConnections || host.Settings.PeerKey is not { } key)
                return;
            if (
                await peerCall.HandleRequestAsync(key, (processId, secret) =>
                    CancelRequest.RunForPeerAsync(host, processId, secret)
                )
            )
                return;
            var reactor = connection.Reactor;
            if (reactor.Now < Volatile.Read(ref _nextWarningAt))
                return;
            Volatile.Write(ref _nextWarningAt, reactor.Now + reactor.ToClockTicks(s_warningInterval));
            host.Log.Warn(
                $"rejected a request from {remoteAddress} on peer_port: check that all peers have the same peer_key_file"
            );
        }
        finally
        {
            Interlocked.Decrement(ref _connectionCount);
        }
    }
}
