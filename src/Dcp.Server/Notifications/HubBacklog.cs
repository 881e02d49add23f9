namespace Dcp.Server.Notifications;

/// <summary>The memory that the queues of one hub's clients hold. Any thread.</summary>
internal sealed class HubBacklog(NotificationBudget budget)
{
    private long _bytes;
    private Action? _onRoom;

    internal long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The backlog is large enough to become full, if only through the growth of another one.</summary>
    internal bool IsLagging => Bytes > NotificationBudget.MinBytesPerHub;

    internal bool IsFull => budget.IsExceededBy(Bytes);

    internal void Charge(int bytes)
    {
        var newBytes = Interlocked.Add(ref _bytes, bytes);
        budget.OnBacklogChanged(newBytes - bytes, newBytes);
    }

    internal void Release(int bytes)
    {
        Charge(-bytes);
        CheckRoom();
    }

    /// <summary>Calls the action once, on any thread, when the backlog is no longer full.</summary>
    internal void WaitForRoom(Action onRoom)
    {
        Interlocked.Exchange(ref _onRoom, onRoom);
        CheckRoom();
    }

    /// <summary>Has to be called regularly, because memory that is freed elsewhere makes room too.</summary>
    internal void CheckRoom()
    {
        if (Volatile.Read(ref _onRoom) is not null && !IsFull)
            Interlocked.Exchange(ref _onRoom, null)?.Invoke();
    }
}
