namespace Dcp.Lab.Drill;

/// <summary>Counts the VIP's moves according to the hosts' kernels, even while their links are down.</summary>
internal sealed class MoveCounter : IAsyncDisposable
{
    private readonly PeriodicTimer _timer;
    private readonly Task _watchTask;
    private int _count;

    internal MoveCounter(LabHosts hosts, TimeProvider clock)
    {
        _timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200), clock);
        _watchTask = WatchAsync(hosts);
    }

    internal int Count => Volatile.Read(ref _count);

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _watchTask;
    }

    private async Task WatchAsync(LabHosts hosts)
    {
        string? lastName = null;
        do
        {
            if (hosts.GetVipHolders() is not [var holder])
                continue;
            if (lastName is not null && holder.Name != lastName)
                Interlocked.Increment(ref _count);
            lastName = holder.Name;
        } while (await _timer.WaitForNextTickAsync());
    }
}
