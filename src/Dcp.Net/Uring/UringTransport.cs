using System.Net;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>Sockets on io_uring, with direct system calls.</summary>
internal sealed class UringTransport(UringReactor[] reactors, Action<string>? log) : KernelTransport(reactors, log)
{
    public override string Name => "io_uring";

    /// <exception cref="UringException">The kernel has refused. <see cref="UringProbe"/> tells in advance whether it
    /// would.</exception>
    internal static UringTransport Start(int reactorCount, TimeProvider clock, Action<string>? log)
    {
        List<UringReactor> newReactors = [];
        try
        {
            for (var i = 0; i < reactorCount; i++)
                newReactors.Add(new UringReactor(i, clock));
        }
        catch (UringException)
        {
            newReactors.ForEach(reactor => reactor.Dispose());
            throw;
        }

        newReactors.ForEach(reactor => reactor.Start());
        return new UringTransport([.. newReactors], log);
    }

    public override Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted) =>
        new UringListener(this, SocketFactory.Listen(endPoint, settings, Log), settings, onAccepted);
}
