using System.Net;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>Non-blocking sockets on epoll, which work on every kernel and in containers.</summary>
internal sealed class EpollTransport(EpollReactor[] reactors, Action<string>? log) : KernelTransport(reactors, log)
{
    public override string Name => "sockets";

    internal static EpollTransport Start(int reactorCount, TimeProvider clock, Action<string>? log)
    {
        var newReactors = Enumerable.Range(0, reactorCount).Select(index => new EpollReactor(index, clock)).ToArray();
        foreach (var reactor in newReactors)
            reactor.Start();
        return new EpollTransport(newReactors, log);
    }

    public override Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted) =>
        new EpollListener(this, SocketFactory.Listen(endPoint, settings, Log), settings, onAccepted);
}
