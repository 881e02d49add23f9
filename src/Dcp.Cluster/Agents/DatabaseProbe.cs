using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Cluster.Agents;

/// <summary>Finds out whether this node reaches a database host. A request for encryption needs no login.</summary>
/// <param name="lookup">Looks up a name; null for the operating system's own lookup.</param>
internal sealed class DatabaseProbe(TimeProvider clock, Func<string, Task<IPAddress[]>>? lookup = null)
{
    /// <summary>CockroachDB responds with an error message. Unread bytes would reset the connection.</summary>
    private const int MaxResponseLength = 1024;

    private static readonly TimeSpan s_lookupTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Timeout for the TCP connect, which the host's kernel accepts however busy the database is. Linux repeats a lost
    /// SYN after a second.
    /// </summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// Timeout for the database's response, which needs a new backend. If a slow database counted as lost, addresses
    /// would move away from it, and its transactions would be cut.
    /// </summary>
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Time for the other hosts after the first response. They would log a connection that is reset.</summary>
    private static readonly TimeSpan s_gracePeriod = TimeSpan.FromMilliseconds(100);

    /// <param name="knownAddresses">The addresses that dcp uses. They count even if no name server responds.</param>
    internal async Task<bool> ReachesAnyAsync(DcpConfig config, IReadOnlyList<IPEndPoint> knownAddresses)
    {
        var targets = config.Entries.SelectMany(database => database.Targets).Distinct().ToList();
        return targets.Count == 0
            || await AnySucceedsAsync([
                .. knownAddresses.Select(ProbeAsync),
                .. targets.Select(target => ProbeNewAddressesAsync(target, knownAddresses)),
            ]);
    }

    private async Task<bool> AnySucceedsAsync(List<Task<bool>> probes)
    {
        await foreach (var probe in Task.WhenEach(probes))
        {
            if (!await probe)
                continue;
            await Task.WhenAll(probes).CompletesWithinAsync(s_gracePeriod, clock);
            return true;
        }

        return false;
    }

    /// <summary>After a failover by DNS, dcp keeps the old address until its cache expires.</summary>
    private async Task<bool> ProbeNewAddressesAsync(Target target, IReadOnlyList<IPEndPoint> knownAddresses)
    {
        if (target.SocketEndPoint is { } socket)
            return await ProbeAsync(socket);
        try
        {
            var addresses = IPAddress.TryParse(target.Host, out var literal)
                ? [literal]
                : await (lookup ?? NameLookup.GetAddressesAsync)(target.Host).WaitAsync(s_lookupTimeout, clock);
            var endPoints = addresses.Select(address => new IPEndPoint(address, target.Port)).Except(knownAddresses);
            return await AnySucceedsAsync([.. endPoints.Select(ProbeAsync)]);
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return false;
        }
    }

    private async Task<bool> ProbeAsync(EndPoint endPoint)
    {
        try
        {
            // After an SSLRequest, PostgreSQL logs the missing handshake. But a proxy may know no other request.
            return await RespondsAsync(endPoint, FrontendMessages.WriteGssEncRequest)
                || await RespondsAsync(endPoint, FrontendMessages.WriteSslRequest);
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return false;
        }
    }

    /// <summary>False if the host closes the connection without a response.</summary>
    private async Task<bool> RespondsAsync(EndPoint endPoint, Action<ArrayBufferWriter<byte>> writeRequest)
    {
        ArrayBufferWriter<byte> request = new();
        writeRequest(request);
        using Socket connection = new(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        await WaitAsync(connection.ConnectAsync(endPoint), s_connectTimeout, SelectMode.SelectWrite);
        await connection.SendAsync(request.WrittenMemory);

        // Peek leaves the response in the socket, where Poll can see it after a timeout.
        var response = new byte[MaxResponseLength];
        var receiveTask = connection.ReceiveAsync(response, SocketFlags.Peek);
        await WaitAsync(receiveTask, s_responseTimeout, SelectMode.SelectRead);
        return await connection.ReceiveAsync(response) > 0;

        async Task WaitAsync(Task step, TimeSpan timeout, SelectMode readyMode)
        {
            try
            {
                await step.WaitAsync(timeout, clock);
            }
            catch (TimeoutException) when (connection.Poll(TimeSpan.Zero, readyMode))
            {
                // The socket is ready, so this process is late, not the database.
                await step.WaitAsync(timeout, clock);
            }
        }
    }
}
