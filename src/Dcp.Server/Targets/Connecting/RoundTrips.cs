using System.Net;

namespace Dcp.Server.Targets;

/// <summary>One <see cref="RoundTrip"/> for each address, however many databases use it. Any thread.</summary>
internal sealed class RoundTrips
{
    private readonly Lock _gate = new();

    /// <summary>The references are weak, so an address is forgotten with its last target.</summary>
    private readonly Dictionary<EndPoint, WeakReference<RoundTrip>> _byAddress = [];

    internal RoundTrip Get(EndPoint endPoint)
    {
        lock (_gate)
        {
            if (_byAddress.TryGetValue(endPoint, out var known) && known.TryGetTarget(out var roundTrip))
                return roundTrip;
            foreach (var (address, reference) in _byAddress)
            {
                if (!reference.TryGetTarget(out _))
                    _byAddress.Remove(address);
            }

            _byAddress[endPoint] = new(roundTrip = new());
            return roundTrip;
        }
    }
}
