using System.Net;
using System.Net.Sockets;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>Both ends of a connection through a balancer: the client's socket and the target's.</summary>
internal sealed class SocketPair(Socket client, Socket server) : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    internal Socket Client { get; } = client;

    internal Socket Server { get; } = server;

    internal int ClientPort { get; } = ((IPEndPoint)client.LocalEndPoint!).Port;

    internal static async Task<Socket> ConnectAsync(int port)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        return socket;
    }

    /// <summary>Connects through the balancer, and sends one byte in each direction.</summary>
    internal static async Task<SocketPair> OpenAsync(int port, TcpListener target)
    {
        var client = await ConnectAsync(port);
        await client.SendAsync("q"u8.ToArray());
        SocketPair pair = new(client, await target.AcceptSocketAsync(TestContext.Current.CancellationToken));
        Assert.Equal("q", await ReadEventAsync(pair.Server));
        await pair.SendFromTargetAsync();
        return pair;
    }

    /// <summary>Sends a byte from the target, and checks that the client receives it.</summary>
    internal async Task SendFromTargetAsync()
    {
        await Server.SendAsync("a"u8.ToArray());
        Assert.Equal("a", await ReadEventAsync(Client));
    }

    /// <summary>
    /// The next event: a byte, <c>end</c> or <c>reset</c>; <c>silence</c> after a minute without one.
    /// </summary>
    internal static async Task<string> ReadEventAsync(Socket socket)
    {
        var buffer = new byte[1];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(s_timeout);
        try
        {
            return await socket.ReceiveAsync(buffer, timeout.Token) == 0 ? "end" : $"{(char)buffer[0]}";
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionReset)
        {
            return "reset";
        }
        catch (OperationCanceledException)
        {
            return "silence";
        }
    }

    public void Dispose()
    {
        Client.Dispose();
        Server.Dispose();
    }
}
