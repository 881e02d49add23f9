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
    /// <summary>Weak, so that the hubs of a removed database are collected with it.</summary>
    private readonly ConditionalWeakTable<
        Database,
        ConcurrentDictionary<(EndPoint EndPoint, string Encoding), ListenHub>
    > _hubs = [];

    internal NotificationBudget Budget { get; } = new(memory);

    /// <summary>A client of this process has listened. Until then, requests need no check for LISTEN.</summary>
    internal bool IsUsed { get; private set; }

    /// <summary>A hub for this client_encoding that may be behind the database; null if there is none.</summary>
    internal ListenHub? FindLagging(Database database, string encoding) =>
        _hubs.TryGetValue(database, out var hubs)
            ? hubs.Values.FirstOrDefault(hub => hub.ClientEncoding == encoding && hub.Ping.MayBeBehind)
            : null;

    /// <summary>
    /// The hub for a server's address and this client_encoding, because the database translates notifications to the
    /// encoding of the connection. Created when first used, on the server's reactor.
    /// </summary>
    internal ListenHub GetOrCreate(ServerConnection server, string encoding)
    {
        IsUsed = true;
        return _hubs
            .GetValue(server.Pool.Database, _ => new())
            .GetOrAdd((server.EndPoint!, encoding), key => new ListenHub(
                key.EndPoint,
                key.Encoding,
                server.Reactor,
                reactors,
                Budget
            ));
    }
}
