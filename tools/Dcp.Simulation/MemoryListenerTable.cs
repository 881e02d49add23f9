using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>Maps addresses to listeners. Thread-safe.</summary>
internal sealed class MemoryListenerTable
{
    private const int FirstEphemeralPort = 40_000;

    private readonly Lock _gate = new();
    private readonly List<MemoryListener> _listeners = [];
    private readonly HashSet<EndPoint> _blackholedEndPoints = [];
    private int _nextPort = FirstEphemeralPort;

    internal MemoryListener Bind(
        EndPoint endPoint,
        ListenSettings settings,
        Action<Connection> onAccepted,
        MemoryReactor[] reactors
    )
    {
        lock (_gate)
        {
            var boundEndPoint = endPoint is IPEndPoint { Port: 0 } ip
                ? new IPEndPoint(ip.Address, NextPort())
                : endPoint;
            if (
                _listeners.Exists(other =>
                    other.LocalEndPoint.Equals(boundEndPoint) && !(other.IsShared && settings.ReusePort)
                )
            )
            {
                throw new SocketException((int)SocketError.AddressAlreadyInUse);
            }

            MemoryListener listener = new(this, boundEndPoint, settings.ReusePort, onAccepted, reactors);
            _listeners.Add(listener);
            return listener;
        }
    }

    internal void Unbind(MemoryListener listener)
    {
        lock (_gate)
            _listeners.Remove(listener);
    }

    internal void Blackhole(EndPoint endPoint)
    {
        lock (_gate)
            _blackholedEndPoints.Add(endPoint);
    }

    internal bool IsBlackholed(EndPoint endPoint)
    {
        lock (_gate)
            return _blackholedEndPoints.Contains(endPoint);
    }

    /// <summary>Finds the listener bound to this address, or else a wildcard listener on its port.</summary>
    internal MemoryListener? Find(EndPoint endPoint)
    {
        lock (_gate)
        {
            return _listeners.Find(listener => listener.LocalEndPoint.Equals(endPoint))
                ?? _listeners.Find(listener =>
                    endPoint is IPEndPoint requested
                    && listener.LocalEndPoint is IPEndPoint wildcard
                    && wildcard.Port == requested.Port
                    && (wildcard.Address.Equals(IPAddress.Any) || wildcard.Address.Equals(IPAddress.IPv6Any))
                );
        }
    }

    private int NextPort()
    {
        var port = _nextPort;
        _nextPort = port == IPEndPoint.MaxPort ? FirstEphemeralPort : port + 1;
        return port;
    }

    /// <summary>Allocates a local address for the connecting end.</summary>
    internal EndPoint AllocateClientAddress(EndPoint remote)
    {
        lock (_gate)
        {
            return remote is IPEndPoint ip
                ? new IPEndPoint(ip.Address, NextPort())
                : new UnixDomainSocketEndPoint("@client");
        }
    }
}
