namespace Dcp.Server.Pools;

/// <summary>
/// The number of clients of each user (max_user_client_connections). An entry ends with its last client. Any thread.
/// </summary>
internal sealed class UserClientCounts
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _counts = [];

    internal int Get(string user)
    {
        lock (_gate)
            return _counts.GetValueOrDefault(user);
    }

    /// <param name="max">0 means no limit.</param>
    internal bool TryAcquire(string user, int max)
    {
        lock (_gate)
        {
            var count = _counts.GetValueOrDefault(user);
            if (max > 0 && count >= max)
                return false;
            _counts[user] = count + 1;
            return true;
        }
    }

    internal void Release(string user)
    {
        lock (_gate)
        {
            if (--_counts[user] == 0)
                _counts.Remove(user);
        }
    }
}
