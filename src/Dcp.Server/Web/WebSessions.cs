using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dcp.Server.Config;

namespace Dcp.Server.Web;

/// <summary>The browsers that have logged in. Sessions end with the process. Any thread.</summary>
internal sealed class WebSessions(TimeProvider clock)
{
    private const int MaxSessions = 1000;

    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromHours(8);

    private readonly ConcurrentDictionary<string, WebSession> _byId = new(StringComparer.Ordinal);

    internal WebSession Create(WebLogin login)
    {
        if (_byId.Count >= MaxSessions)
            Evict();

        // The prefix is no secret. It shows later whether the process has changed.
        WebSession session = new(ProcessKey.Value + CreateRandomToken(), CreateRandomToken(), login)
        {
            LastSeenAt = clock.GetTimestamp(),
        };
        _byId[session.Id] = session;
        return session;
    }

    /// <summary>
    /// The session, if it is still valid: it was not idle for too long, and its user's entry has not changed.
    /// </summary>
    internal WebSession? Find(string id, DcpConfig config)
    {
        if (!_byId.TryGetValue(id, out var session))
            return null;
        if (clock.GetElapsedTime(session.LastSeenAt) < s_idleTimeout && session.Login.IsValidIn(config))
        {
            session.LastSeenAt = clock.GetTimestamp();
            return session;
        }

        Remove(session);
        return null;
    }

    internal void Remove(WebSession session) => _byId.TryRemove(session.Id, out _);

    /// <summary>Removes expired sessions, or else the one that was idle longest.</summary>
    private void Evict()
    {
        foreach (var session in _byId.Values)
        {
            if (clock.GetElapsedTime(session.LastSeenAt) >= s_idleTimeout)
                Remove(session);
        }

        if (_byId.Count >= MaxSessions && _byId.Values.MinBy(session => session.LastSeenAt) is { } oldest)
            Remove(oldest);
    }

    private static string CreateRandomToken() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(24));
}
