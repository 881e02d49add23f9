using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Cluster;
using Dcp.Workload.Connections;

namespace Dcp.Lab;

/// <summary>Accepts connections in another network namespace, and continues them in this process's own.</summary>
internal sealed partial class TcpRelay(Socket listener) : IDisposable
{
    private const int CloneNewNet = 0x40000000;
    private const int AfInet = 2;
    private const int SockStreamCloexec = 0x80001;

    internal int Port { get; } = ((IPEndPoint)listener.LocalEndPoint!).Port;

    /// <param name="preferredPort">A free port is used instead if this one is 0 or in use.</param>
    internal static async Task<TcpRelay> ListenAsync(string namespacePath, IPAddress address, int preferredPort)
    {
        var descriptor = await Task.Factory.StartNew(
            () => CreateSocketIn(namespacePath),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        Socket listener = new(new SafeSocketHandle(descriptor, ownsHandle: true));
        try
        {
            listener.Bind(new IPEndPoint(address, preferredPort));
        }
        catch (SocketException) when (preferredPort != 0)
        {
            listener.Bind(new IPEndPoint(address, 0));
        }

        listener.Listen();
        return new(listener);
    }

    /// <summary>Runs until it is canceled.</summary>
    /// <param name="getTarget">Called for each connection.</param>
    internal async Task ServeAsync(Func<EndPoint> getTarget, CancellationToken cancellation)
    {
        while (true)
            _ = ForwardAsync(await listener.AcceptAsync(cancellation), getTarget, cancellation);
    }

    public void Dispose() => listener.Dispose();

    /// <summary>
    /// Makes only one system call in the other namespace. .NET's sockets start threads, which would inherit it, and
    /// would later open this process's connections in the wrong network.
    /// </summary>
    private static int CreateSocketIn(string namespacePath)
    {
        using var own = File.OpenHandle("/proc/thread-self/ns/net");
        using var other = File.OpenHandle(namespacePath);
        Check(SetNamespace((int)other.DangerousGetHandle(), CloneNewNet));
        try
        {
            return Check(CreateSocket(AfInet, SockStreamCloexec, 0));
        }
        finally
        {
            Check(SetNamespace((int)own.DangerousGetHandle(), CloneNewNet));
        }

        int Check(int result) =>
            result >= 0
                ? result
                : throw new ClusterException(
                    $"cannot listen in {namespacePath}: {Marshal.GetLastPInvokeErrorMessage()}"
                );
    }

    private static async Task ForwardAsync(Socket client, Func<EndPoint> getTarget, CancellationToken cancellation)
    {
        await using NetworkStream downstream = new(client, ownsSocket: true);
        using Socket server = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await server.ConnectAsync(getTarget(), cancellation);
            await using NetworkStream upstream = new(server);

            // The relay answers each side's keepalives, so it must notice a dead host for them.
            foreach (var socket in new[] { client, server })
            {
                socket.NoDelay = true;
                (KeepAlive.Default with { UserTimeoutMs = 0 }).ApplyTo(socket);
            }

            // The side that closes first has sent all its data.
            await Task.WhenAny(
                downstream.CopyToAsync(upstream, cancellation),
                upstream.CopyToAsync(downstream, cancellation)
            );
        }
        catch (Exception e) when (e is SocketException or ClusterException)
        {
            Console.Error.WriteLine($"cannot forward port {client.LocalEndPoint}: {e.Message}");
        }
    }

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static partial int CreateSocket(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int descriptor, int kind);
}
