using System.Collections.Concurrent;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Notices that databases send at logins, which no client sees: for example that a password expires in a week, or is
/// stored as MD5. Each is logged once per user, and again when it changes. Any thread.
/// </summary>
internal sealed class LoginNotices
{
    private readonly ConcurrentDictionary<string, string> _lastNoticeByUser = new(StringComparer.Ordinal);

    internal void RemoveUsers(Predicate<string> isGone)
    {
        foreach (var (user, _) in _lastNoticeByUser)
        {
            if (isGone(user))
                _lastNoticeByUser.TryRemove(user, out _);
        }
    }

    internal void LogIfChanged(ServerConnection server, IReadOnlyList<ErrorFields> notices)
    {
        if (notices.Count == 0)
            return;
        var text = string.Join("; ", notices.Select(notice => $"{notice.Severity} {notice.Message}"));
        var user = server.Pool.User.Name;
        if (_lastNoticeByUser.TryGetValue(user, out var previousText) && previousText == text)
            return;
        _lastNoticeByUser[user] = text;
        server.Pool.PoolSet.Log.ServerNotice(server.LogName, text);
    }
}
