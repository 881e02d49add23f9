using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config.Hba;
using Dcp.Server.Metrics;
using Dcp.Server.Session;
using Dcp.Server.Targets;

namespace Dcp.Server.Hosting;

/// <summary>
/// Runs this process as one of the peers of peer_dns_name: polls DNS, divides the limit, and answers at peer_port. That
/// port stays open during a shutdown, when the clients' port is closed but transactions still run.
/// </summary>
internal sealed class PeerService(SessionHost host, Transport transport)
{
    /// <summary>Limit of connections at peer_port, where any program can connect.</summary>
    private const int MostCalls = 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_shortestInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_requestLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_warningInterval = TimeSpan.FromMinutes(1);

    private readonly List<IPEndPoint> _unopened = [];
    private string _logged = "";
    private long _quietUntil = long.MinValue;
    private int _calls;

    /// <summary>Looks up a name; null for the operating system's own lookup.</summary>
    internal Func<string, Task<IPAddress[]>>? Lookup { get; set; }

    /// <param name="own">The addresses at which clients are accepted.</param>
    internal void Start(IEnumerable<EndPoint> own)
    {
        if (host.Settings.PeerDnsName.Length == 0)
            return;
        IPAddress[] addresses = [.. own.OfType<IPEndPoint>().Select(endPoint => endPoint.Address)];
        var hasAll = addresses.Contains(IPAddress.Any) || addresses.Contains(IPAddress.IPv6Any);
        var first = transport.Reactors[0];
        PeerGroup group = new(host, new Resolver(first.Clock, () => s_shortestInterval, Lookup, host.Log), address =>
            addresses.Contains(address) || (hasAll && OwnNetworks.OfThisHost.Has(address, wholeNetworks: false))
        );
        host.PeerGroup = group;
        host.CancelElsewhere = group.CancelAsync;
        _unopened.AddRange(addresses.Select(address => new IPEndPoint(address, host.Settings.PeerPort)));
        _unopened.RemoveAll(TryListen);
        first.Post(Poll);

        void Poll() => _ = host.Log.WatchAsync(PollAsync(), "peers");

        async Task PollAsync()
        {
            try
            {
                await group.RefreshAsync();
                _unopened.RemoveAll(TryListen);
                Apply(group.Others);
            }
            finally
            {
                first.Schedule(s_interval, Poll);
            }
        }
    }

    private void Apply(IReadOnlyList<IPEndPoint> others)
    {
        var text = string.Join(", ", others.Select(peer => $"{peer.Address}").Order(StringComparer.Ordinal));
        if (text != _logged)
            host.Log.Note($"peers of {host.Settings.PeerDnsName}: {(text.Length > 0 ? text : "none")}");
        _logged = text;

        // This process counts even while DNS does not list it.
        host.Catalog.Hosts.Divide(others.Count + 1);
    }

    private bool TryListen(IPEndPoint endPoint)
    {
        var name = InheritedSockets.Name(endPoint);
        try
        {
            // Shared with a process that takes over. Until that has all clients, each passes requests to the other.
            transport.Listen(endPoint, ListenSettings.Default with { ReusePort = true }, Accept);
            _ = host.Log.Problems.End(ProblemKind.Listen, name);
            return true;
        }
        catch (SocketException exception)
        {
            var text = $"peer_port: cannot listen on {endPoint}: {ListenAddresses.WhyNot(endPoint, exception)}";
            if (host.Log.Problems.Add(ProblemKind.Listen, name, text))
                host.Log.Warn(text);
            return false;
        }
    }

    private void Accept(Connection connection) => _ = host.Log.WatchAsync(AnswerAsync(connection), "peers");

    private async Task AnswerAsync(Connection connection)
    {
        using PeerCall call = new(connection, s_requestLimit);
        try
        {
            var from = (connection.RemoteEndPoint as IPEndPoint)?.Address;
            if (Interlocked.Increment(ref _calls) > MostCalls || host.Settings.PeerKey is not { } key)
                return;
            if (
                await call.AnswerAsync(key, (processId, secret) =>
                    CancelRequest.RunForPeerAsync(host, processId, secret)
                )
            )
                return;
            var reactor = connection.Reactor;
            if (reactor.Now < Volatile.Read(ref _quietUntil))
                return;
            Volatile.Write(ref _quietUntil, reactor.Now + reactor.ToTicks(s_warningInterval));
            host.Log.Warn(
                $"rejected a request from {from} on peer_port: check that all peers have the same peer_key_file"
            );
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }
}
