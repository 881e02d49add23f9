using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Imitates the balancer or proxy that a provider puts in front of PostgreSQL. New connections go to its
/// <see cref="Ports"/> in turn, and open ones stay where they are.
/// </summary>
internal sealed class ProviderProxy : IAsyncDisposable
{
    private const int CancelRequestCode = 80877102;
    private const int SslRequestCode = 80877103;

    /// <summary>Turns a backend's process ID into the proxy's, and back.</summary>
    private const byte ProcessIdMask = 0x21;

    private readonly LoopbackServer _listener;
    private int _turn = -1;

    /// <param name="port">The port of an earlier proxy, to imitate its restart; null for a free one.</param>
    internal ProviderProxy(int[] ports, int? port = null)
    {
        Ports = ports;
        _listener = new LoopbackServer(RelayAsync, port);
    }

    internal int Port => _listener.Port;

    internal int[] Ports { get; set; }

    /// <summary>Connections with this name in their TLS handshake go to that port instead.</summary>
    internal (string Name, int Port)? NamedRoute { get; init; }

    /// <summary>Logins without TLS get other process IDs than the backends', as from Neon's proxy.</summary>
    internal bool HasOwnProcessIds { get; init; }

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private async Task RelayAsync(Socket poolerSocket, CancellationToken stopToken)
    {
        using TcpClient databaseClient = new() { NoDelay = true };
        await using NetworkStream pooler = new(poolerSocket);
        poolerSocket.NoDelay = true;
        try
        {
            var first = await ReadPacketAsync(pooler, stopToken);
            var code = BinaryPrimitives.ReadInt32BigEndian(first.AsSpan(4));
            var hello = code == SslRequestCode && NamedRoute is not null ? await ReadHelloAsync(pooler, stopToken) : [];
            if (code == CancelRequestCode && HasOwnProcessIds)
                first[8] ^= ProcessIdMask;

            await databaseClient.ConnectAsync(IPAddress.Loopback, ChoosePort(hello), stopToken);
            var database = databaseClient.GetStream();
            await database.WriteAsync(first, stopToken);
            if (hello.Length > 0)
            {
                await database.ReadExactlyAsync(new byte[1], stopToken);
                await database.WriteAsync(hello, stopToken);
            }

            await Task.WhenAny(
                pooler.CopyToAsync(database, stopToken),
                RelayResponsesAsync(database, pooler, HasOwnProcessIds && code != SslRequestCode, stopToken)
            );
        }
        catch (IOException)
        {
            // One side has closed its connection.
        }
    }

    private int ChoosePort(byte[] hello)
    {
        var ports = Ports;
        return NamedRoute is var (name, port) && hello.AsSpan().IndexOf(Encoding.ASCII.GetBytes(name)) >= 0
            ? port
            : ports[Interlocked.Increment(ref _turn) % ports.Length];
    }

    private static async Task RelayResponsesAsync(
        Stream database,
        Stream pooler,
        bool masksProcessId,
        CancellationToken stopToken
    )
    {
        var type = new byte[1];
        while (masksProcessId && type[0] != 'K')
        {
            await database.ReadExactlyAsync(type, stopToken);
            var message = await ReadPacketAsync(database, stopToken);
            if (type[0] == 'K')
                message[4] ^= ProcessIdMask;
            await pooler.WriteAsync((byte[])[type[0], .. message], stopToken);
        }

        await database.CopyToAsync(pooler, stopToken);
    }

    /// <summary>Accepts the request for TLS, and returns the first record of the handshake.</summary>
    private static async Task<byte[]> ReadHelloAsync(Stream pooler, CancellationToken stopToken)
    {
        await pooler.WriteAsync("S"u8.ToArray(), stopToken);
        var header = new byte[5];
        await pooler.ReadExactlyAsync(header, stopToken);
        var body = new byte[BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(3))];
        await pooler.ReadExactlyAsync(body, stopToken);
        return [.. header, .. body];
    }

    /// <summary>Reads a length and the bytes that it counts, and returns both.</summary>
    private static async Task<byte[]> ReadPacketAsync(Stream stream, CancellationToken stopToken)
    {
        var length = new byte[4];
        await stream.ReadExactlyAsync(length, stopToken);
        var body = new byte[BinaryPrimitives.ReadInt32BigEndian(length) - length.Length];
        await stream.ReadExactlyAsync(body, stopToken);
        return [.. length, .. body];
    }
}
