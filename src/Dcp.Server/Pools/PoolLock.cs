using System.Diagnostics;

namespace Dcp.Server.Pools;

/// <summary>
/// The lock of a pool's lists, which can measure for how long it is held (<see cref="PoolLockMeter"/>). Without a
/// meter, that costs only a check of one field. A struct, so that <c>lock</c> cannot be used on it by mistake instead
/// of <see cref="EnterScope"/>.
/// </summary>
internal struct PoolLock()
{
    private readonly Lock _lock = new();

    /// <summary>The meter. Set once, by the benchmark; null if nothing is measured.</summary>
    internal PoolLockMeter? Meter { get; set; }

    /// <summary>Holds the lock until the result is disposed.</summary>
    internal readonly LockScope EnterScope()
    {
        if (Meter is not { } meter)
        {
            _lock.Enter();
            return new LockScope(_lock, null, 0);
        }

        var wasContended = !_lock.TryEnter();
        if (wasContended)
            _lock.Enter();
        meter.OnEntered(wasContended);
        return new LockScope(_lock, meter, Stopwatch.GetTimestamp());
    }

    internal readonly ref struct LockScope(Lock heldLock, PoolLockMeter? meter, long enteredAt)
    {
        public void Dispose()
        {
            meter?.OnExited(Stopwatch.GetTimestamp() - enteredAt);
            heldLock.Exit();
        }
    }
}
