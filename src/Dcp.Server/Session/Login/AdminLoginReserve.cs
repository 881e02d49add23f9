using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Keeps the console available to administrators when all client slots are taken, and when the database with their
/// passwords is paused. Any thread.
/// </summary>
internal sealed class AdminLoginReserve
{
    /// <summary>Limit of clients beyond max_client_conn that may log in as administrators at the same time.</summary>
    internal const int MaxPendingLogins = 10;

    private static readonly StopRequest s_evictionStopRequest = StopRequest.Fatal(
        SqlState.TooManyConnections,
        "no more connections allowed (max_client_conn)"
    );

    private readonly Lock _lock = new();
    private readonly List<ClientSession> _pendingLogins = [];

    /// <summary>Secrets from auth_query, of users that have logged in to the console with them.</summary>
    private readonly ConcurrentDictionary<string, UserSecret> _secretsByUser = new(StringComparer.Ordinal);

    /// <summary>
    /// Lets a client log in as an administrator although no slot is free. If there are too many, the one that has
    /// taken longest is disconnected. A real administrator needs only a moment, and attackers cannot lock it out by
    /// waiting.
    /// </summary>
    internal void BeginLogin(ClientSession session)
    {
        ClientSession? oldest = null;
        lock (_lock)
        {
            _pendingLogins.Add(session);
            if (_pendingLogins.Count > MaxPendingLogins)
            {
                oldest = _pendingLogins[0];
                _pendingLogins.RemoveAt(0);
            }
        }

        oldest?.Stop(s_evictionStopRequest);
    }

    /// <summary>The client's login has succeeded or failed.</summary>
    internal void EndLogin(ClientSession session)
    {
        lock (_lock)
            _pendingLogins.Remove(session);
    }

    /// <summary>Keeps the secret of a client that has logged in to the console.</summary>
    internal void CacheSecret(ClientSession session)
    {
        if (session.Identity.Password is { } secret)
            _secretsByUser[session.UserName] = secret;
    }

    /// <summary>The kept secret of a client that asks for the console; null if there is none.</summary>
    internal UserSecret? FindSecret(ClientSession session) =>
        session.DatabaseName == DcpConfig.ConsoleDatabase ? _secretsByUser.GetValueOrDefault(session.UserName) : null;
}
