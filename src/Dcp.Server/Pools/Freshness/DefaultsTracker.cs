using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Knows the <see cref="RoleDefaults"/> for a pool's new clients. These keep them for life, so an old reading must not
/// decide. Any thread, unless a member has a server.
/// </summary>
internal sealed class DefaultsTracker
{
    /// <summary>Equals no hash of <see cref="ServerOrigin.Defaults"/>.</summary>
    private const string UnknownDefaults = "unknown";

    /// <summary>The age up to which a reading serves new clients.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Each host's last hash. Hosts may differ for good, and that is no change.</summary>
    private readonly Dictionary<(long, string), string?> _defaultsByInstance = [];

    private RoleDefaults? _latest;
    private long _readAt = long.MinValue;

    /// <summary>The time at which a reading has shown a change (timestamp).</summary>
    private long _changeSeenAt = long.MinValue;

    /// <summary>The next login counts in any case, so that constant changes cannot leave the pool empty.</summary>
    private bool _awaitsLogin;

    /// <summary>Counts RECONNECT commands and moves, after which connected clients get the new defaults.</summary>
    internal int Epoch { get; private set; }

    /// <summary>The defaults of a client that has connected at this time; null until a reading shows them.</summary>
    internal RoleDefaults? Find(long connectedAt, Reactor reactor) =>
        Volatile.Read(ref _readAt) >= connectedAt - reactor.ToClockTicks(s_maxAge) ? _latest : null;

    /// <summary>Records a reading, and gives its server the version that it has logged in with.</summary>
    /// <param name="startedAt">The time before the query.</param>
    internal Task OnReadAsync(ServerConnection server, OriginReading reading, long startedAt)
    {
        var (origin, defaults) = (reading.Origin, _latest);
        var isSameDatabase = defaults?.Origin.HasOtherIdentity(origin) == false;
        var differsFromLatest = isSameDatabase && defaults!.Origin.Defaults != origin.Defaults;
        if (defaults is null || differsFromLatest || !isSameDatabase)
            defaults = new(origin, Epoch);

        lock (_gate)
        {
            if (startedAt >= _readAt && defaults.Epoch == Epoch)
            {
                (_latest, _readAt) = (defaults, startedAt);

                // A host that has restarted or taken over has no reading of its own.
                var hasChanged = _defaultsByInstance.TryGetValue(origin.Instance, out var previous)
                    ? previous != origin.Defaults
                    : differsFromLatest;
                _defaultsByInstance[origin.Instance] = origin.Defaults;
                if (hasChanged && !_awaitsLogin)
                    _changeSeenAt = server.Reactor.Now;
            }

            server.Origin ??= JudgeLogin(server, origin);
        }

        if (server.Origin?.Defaults == origin.Defaults)
            server.RoleDefaults ??= defaults;
        return server.RoleDefaults?.ReadAsync(server, reading.ConfigLoadedAt) ?? Task.CompletedTask;
    }

    /// <summary>Records that the last reading may be outdated.</summary>
    internal void Expire() => Volatile.Write(ref _readAt, long.MinValue);

    internal void OnReconnect()
    {
        lock (_gate)
        {
            (_latest, _readAt, Epoch) = (null, long.MinValue, Epoch + 1);
            _defaultsByInstance.Clear();
        }
    }

    /// <summary>
    /// A backend takes its defaults before its first query can read them, and an ALTER may commit in between. So a
    /// login that began before a change was seen may have either version, and serves no client.
    /// </summary>
    private ServerOrigin JudgeLogin(ServerConnection server, ServerOrigin origin)
    {
        if (server.StartedAt >= _changeSeenAt)
        {
            _awaitsLogin = false;
            return origin;
        }

        if (server.Kind == ServerKind.Shared)
        {
            _awaitsLogin = true;
            server.MarkForClose(CloseReason.Outdated);
        }

        return origin with
        {
            Defaults = UnknownDefaults,
        };
    }
}
