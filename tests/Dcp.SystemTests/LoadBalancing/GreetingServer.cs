using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A server that sends a greeting on each connection and keeps the connection open until the other side leaves.
/// </summary>
internal sealed class GreetingServer : IAsyncDisposable
{
    private readonly LoopbackServer _server;

    /// <param name="greeting">The text it sends; may change.</param>
    /// <param name="port">Port to listen on; null for any free one.</param>
    internal GreetingServer(string greeting, int? port = null)
    {
        Greeting = greeting;
        _server = new LoopbackServer(ServeAsync, port);
    }

    internal string Greeting { get; set; }

    /// <summary>Closes each connection after the greeting, as an HAProxy agent does.</summary>
    internal bool ClosesAfterGreeting { get; init; }

    internal int Port => _server.Port;

    /// <summary>Connects to a port and returns the first byte received; the connection stays open.</summary>
    internal static async Task<(Socket Socket, char Name)> ReadGreetingAsync(int port)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        var name = new byte[1];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(60));
        return (socket, await socket.ReceiveAsync(name, timeout.Token) == 1 ? (char)name[0] : '-');
    }

    /// <summary>
    /// Returns the greetings of a series of connections; each is closed before the next begins.
    /// </summary>
    internal static async Task<string> ReadGreetingsAsync(int port, int count)
    {
        StringBuilder greetings = new();
        for (var i = 0; i < count; i++)
        {
            var (socket, name) = await ReadGreetingAsync(port);
            greetings.Append(name);
            socket.Dispose();
        }

        return greetings.ToString();
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ServeAsync(Socket socket, CancellationToken stopToken)
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes(Greeting), stopToken);
        var buffer = new byte[256];
        while (!ClosesAfterGreeting && await socket.ReceiveAsync(buffer, stopToken) > 0) { }
    }
}
