using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// One io_uring: its two queues in memory that the kernel shares, and the single system call that submits, waits and
/// completes. Created on any thread. After <see cref="Enable"/>, only the enabling thread may use it (SINGLE_ISSUER).
/// So the kernel needs no locks, and can run completions during the wait (DEFER_TASKRUN).
/// </summary>
internal sealed unsafe class Ring : IDisposable
{
    private const uint SetupFlags =
        UringAbi.SetupCqSize
        | UringAbi.SetupSubmitAll
        | UringAbi.SetupSingleIssuer
        | UringAbi.SetupDeferTaskRun
        | UringAbi.SetupRingDisabled;

    private const uint RequiredFeatures =
        UringAbi.FeatureSingleMmap | UringAbi.FeatureNoDrop | UringAbi.FeatureExtArg | UringAbi.FeatureCqeSkip;

    private readonly int _fd;
    private readonly nint _ringsMap;
    private readonly nuint _ringsLength;
    private readonly nint _sqesMap;
    private readonly nuint _sqesLength;

    private readonly Sqe* _sqes;
    private readonly uint* _sqHead;
    private readonly uint* _sqTail;
    private readonly uint* _sqFlags;
    private readonly uint _sqMask;
    private readonly uint _sqEntries;
    private readonly Cqe* _cqes;
    private readonly uint* _cqHead;
    private readonly uint* _cqTail;
    private readonly uint _cqMask;

    private uint _localSqTail;
    private int _enterFd;
    private uint _enterFlags;
    private int _registeredThreadId;

    /// <exception cref="UringException">The kernel does not allow such a ring.</exception>
    internal Ring(uint sqEntries, uint cqEntries)
    {
        UringParams parameters = new() { CqEntries = cqEntries, Flags = SetupFlags };
        _fd = (int)Libc.UringSetup(UringAbi.SysSetup, sqEntries, &parameters);
        if (_fd < 0)
            throw new UringException("io_uring_setup", Marshal.GetLastSystemError());
        if ((parameters.Features & RequiredFeatures) != RequiredFeatures)
        {
            _ = Libc.Close(_fd);
            throw new UringException("io_uring features", Errno.NotSupported);
        }

        _enterFd = _fd;
        _enterFlags = (parameters.Features & UringAbi.FeatureNoIoWait) != 0 ? UringAbi.EnterNoIoWait : 0;
        _sqEntries = parameters.SqEntries;
        _ringsLength = Math.Max(
            parameters.Sq.Array + (parameters.SqEntries * sizeof(uint)),
            parameters.Cq.Cqes + (parameters.CqEntries * (uint)sizeof(Cqe))
        );
        _sqesLength = parameters.SqEntries * (uint)sizeof(Sqe);
        _ringsMap = MapRing(_ringsLength, UringAbi.OffsetSqRing);
        _sqesMap = MapRing(_sqesLength, UringAbi.OffsetSqes);

        var rings = (byte*)_ringsMap;
        _sqes = (Sqe*)_sqesMap;
        _sqHead = (uint*)(rings + parameters.Sq.Head);
        _sqTail = (uint*)(rings + parameters.Sq.Tail);
        _sqFlags = (uint*)(rings + parameters.Sq.Flags);
        _sqMask = *(uint*)(rings + parameters.Sq.RingMask);
        _cqes = (Cqe*)(rings + parameters.Cq.Cqes);
        _cqHead = (uint*)(rings + parameters.Cq.Head);
        _cqTail = (uint*)(rings + parameters.Cq.Tail);
        _cqMask = *(uint*)(rings + parameters.Cq.RingMask);

        // Entry i of the queue is always sqe i, because a single issuer does not need the indirection.
        var array = (uint*)(rings + parameters.Sq.Array);
        for (uint i = 0; i < _sqEntries; i++)
            array[i] = i;
        _localSqTail = *_sqTail;
    }

    /// <summary>The kernel counts a waiting thread as blocked on a disk, as it does before Linux 6.15.</summary>
    internal bool CountsAsIoWait => (_enterFlags & UringAbi.EnterNoIoWait) == 0;

    /// <summary>The number of calls of <c>io_uring_enter</c>.</summary>
    internal long EnterCount { get; private set; }

    /// <summary>
    /// The kernel has handled every entry, and the completions of those that ended at once are in the queue: none is
    /// waiting for space there.
    /// </summary>
    internal bool HasSubmittedAll =>
        Volatile.Read(ref *_sqHead) == _localSqTail
        && (Volatile.Read(ref *_sqFlags) & UringAbi.SqCompletionsOverflow) == 0;

    /// <summary>Makes the current thread the ring's issuer.</summary>
    internal void Enable()
    {
        Register(UringAbi.RegisterEnableRings, null, 0, "IORING_REGISTER_ENABLE_RINGS");
        RingFdUpdate update = new() { Offset = uint.MaxValue, Fd = (ulong)_fd };

        // Saves the kernel a search in the process's file table on every call. A thread has 16 such slots, so a
        // failure does not matter.
        if (Libc.UringRegister(UringAbi.SysRegister, _fd, UringAbi.RegisterRingFds, &update, 1) != 1)
            return;
        _enterFd = (int)update.Offset;
        _enterFlags |= UringAbi.EnterRegisteredRing;
        _registeredThreadId = Environment.CurrentManagedThreadId;
    }

    /// <exception cref="UringException">The kernel has refused.</exception>
    internal void Register(uint operation, void* argument, uint count, string operationName)
    {
        if (Libc.UringRegister(UringAbi.SysRegister, _fd, operation, argument, count) < 0)
            throw new UringException(operationName, Marshal.GetLastSystemError());
    }

    /// <summary>
    /// An empty entry, which the next <see cref="Enter"/> submits. If the queue is full, it is submitted first.
    /// </summary>
    internal ref Sqe GetSqe()
    {
        for (var attempt = 0; _localSqTail - Volatile.Read(ref *_sqHead) >= _sqEntries; attempt++)
        {
            var result = Enter(0, 0);
            if (attempt > 1000)
                throw new UringException("submission queue stays full: io_uring_enter", -result);
        }

        ref var sqe = ref _sqes[_localSqTail++ & _sqMask];
        sqe = default;
        return ref sqe;
    }

    /// <summary>
    /// Submits the prepared entries, and waits for <paramref name="minComplete"/> completions, at most
    /// <paramref name="timeoutNs"/> nanoseconds (negative: without limit). Returns the kernel's result: a count, or a
    /// negative errno.
    /// </summary>
    internal int Enter(uint minComplete, long timeoutNs)
    {
        Volatile.Write(ref *_sqTail, _localSqTail);
        var submitCount = _localSqTail - Volatile.Read(ref *_sqHead);
        Libc.TimeSpec time = new() { Seconds = timeoutNs / 1_000_000_000, Nanoseconds = timeoutNs % 1_000_000_000 };
        GetEventsArgument argument = new() { Timeout = timeoutNs < 0 || minComplete == 0 ? 0 : (ulong)&time };
        EnterCount++;
        var result = Libc.UringEnter(
            UringAbi.SysEnter,
            _enterFd,
            submitCount,
            minComplete,
            UringAbi.EnterGetEvents | UringAbi.EnterExtArg | _enterFlags,
            &argument,
            sizeof(GetEventsArgument)
        );
        return result >= 0 ? (int)result : -Marshal.GetLastPInvokeError();
    }

    /// <summary>The available completions: indices from head (inclusive) to tail.</summary>
    internal (uint Head, uint Tail) GetCompletionRange() => (*_cqHead, Volatile.Read(ref *_cqTail));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Cqe GetCqe(uint index) => _cqes[index & _cqMask];

    /// <summary>Returns the slots of completions before <paramref name="head"/> to the kernel.</summary>
    internal void AdvanceCq(uint head) => Volatile.Write(ref *_cqHead, head);

    public void Dispose()
    {
        // If the thread has ended, its slot is already free.
        RingFdUpdate update = new() { Offset = (uint)_enterFd };
        if (_registeredThreadId == Environment.CurrentManagedThreadId)
            _ = Libc.UringRegister(UringAbi.SysRegister, _fd, UringAbi.UnregisterRingFds, &update, 1);
        _ = Libc.Unmap(_sqesMap, _sqesLength);
        _ = Libc.Unmap(_ringsMap, _ringsLength);
        _ = Libc.Close(_fd);
    }

    private nint MapRing(nuint length, long offset)
    {
        var map = Libc.Map(0, length, Libc.ProtectReadWrite, Libc.MapShared | Libc.MapPopulate, _fd, offset);
        if (map != Libc.MapFailed)
            return map;
        var errno = Marshal.GetLastSystemError();
        _ = Libc.Close(_fd);
        throw new UringException("mmap of the ring", errno);
    }
}
