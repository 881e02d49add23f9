using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Notifications;

/// <summary>The hubs by database and address. Any thread.</summary>
internal sealed class ListenHubs(IReadOnlyList<Reactor> reactors, MemoryBudget memory)
{
    internal MemoryBudget Memory => memory;

    /// <summary>Weak, so that the hubs of a removed database are collected with it.</summary>
    private readonly ConditionalWeakTable<
        Database,
        ConcurrentDictionary<(EndPoint EndPoint, string Encoding), ListenHub>
    > _hubs = [];

    /// <summary>
    /// The hub for a server's address and this client_encoding, because the database translates notifications to the
    /// encoding of the connection. Created when first used, on the server's reactor.
    /// </summary>
    internal ListenHub GetOrCreate(ServerConnection server, string encoding) =>
        _hubs
            .GetValue(server.Pool.Database, _ => new())
            .GetOrAdd((server.EndPoint!, encoding), key => new ListenHub(
                key.EndPoint,
                key.Encoding,
                server.Reactor,
                reactors
            ));
}
