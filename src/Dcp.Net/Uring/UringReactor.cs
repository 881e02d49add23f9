using System.Net;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// An event loop on one io_uring. One system call per turn submits all prepared operations, waits, and returns
/// completions.
/// </summary>
internal sealed unsafe class UringReactor : KernelReactor
{
    private const int SubmissionEntries = 1024;
    private const int CompletionEntries = 8192;

    /// <summary>
    /// A small number, because the kernel uses the buffers in turn, and the next one is then still in the processor's
    /// cache.
    /// </summary>
    private const int BufferCount = 64;
    private const int BufferSize = 16 * 1024;
    private const int StreamBufferCount = 8;

    /// <summary>Limit of completions after which their buffers and their slots in the queue are returned.</summary>
    private const uint ReleaseBatchSize = 64;

    private readonly Ring _ring;
    private readonly SlotTable<ICompletionHandler> _handlers = new();
    private readonly SilentSends _silentSends;
    private readonly ulong* _wakeReadBuffer = (ulong*)NativeMemory.AllocZeroed(sizeof(ulong));

    /// <exception cref="UringException">The kernel has refused.</exception>
    internal UringReactor(int index, TimeProvider clock)
        : base(index, clock)
    {
        _ring = new Ring(SubmissionEntries, CompletionEntries);
        _silentSends = new SilentSends(_ring, _handlers);
        try
        {
            ReceiveBuffers = new BufferRing(_ring, BufferCount, BufferSize);
            StreamBuffers = new BufferRing(_ring, StreamBufferCount, StreamBufferSize, groupId: 1);
        }
        catch (UringException)
        {
            _ring.Dispose();
            ReceiveBuffers?.Dispose();
            throw;
        }
    }

    internal BufferRing ReceiveBuffers { get; }

    /// <summary>A few large buffers, with which bulk data needs fewer turns and sends.</summary>
    internal BufferRing StreamBuffers { get; }

    /// <summary>
    /// The number of bytes after which a multishot receive ends, 0 for none. Without a limit, one turn of the loop
    /// receives everything that the peer sends meanwhile, up to all buffers. That is more than the connection needs,
    /// and more than the processor's cache holds.
    /// </summary>
    internal uint ReceiveByteLimit { get; } = UringProbe.Features.CanLimitReceive ? (uint)Connection.MaxUnreadBytes : 0;

    /// <summary>Limit of bytes that a connection can receive in one turn, unless it is streaming.</summary>
    internal static int MaxReceivedPerTurn =>
        UringProbe.Features.CanLimitReceive ? Connection.MaxUnreadBytes : BufferCount * BufferSize;

    private protected override int OpenHandleCount => _handlers.Count;

    internal override ValueTask<ConnectResult> OpenAsync(
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    ) => UringConnectAttempt.Start(this, endPoint, settings, timeout);

    internal override Connection OpenDescriptor(int descriptor)
    {
        // The kernel has to wait for the result of an operation, instead of reporting that it would block.
        SocketDescriptor.SetBlocking(descriptor, true);
        return new UringConnection(this, descriptor, SocketDescriptor.GetFamily(descriptor));
    }

    internal ulong AddHandler(ICompletionHandler handler) => _handlers.Add(handler);

    internal void RemoveHandler(ulong token) => _handlers.Remove(token);

    internal void AddSilentSend(UringConnection connection, uint sendId) => _silentSends.Add(connection, sendId);

    /// <summary>Prepares a submission, whose completion has this <paramref name="operation"/> and slot.</summary>
    internal ref Sqe PrepareSqe(byte opCode, int fd, ulong token, UringOperation operation)
    {
        ref var sqe = ref _ring.GetSqe();
        sqe.OpCode = opCode;
        sqe.Fd = fd;
        sqe.UserData = token | (ulong)operation;
        return ref sqe;
    }

    /// <summary>
    /// Cancels an operation, which then completes with ECANCELED or its normal result. The cancellation itself only has
    /// a completion if the kernel does not find the operation, because it has just ended or is being tried again.
    /// </summary>
    internal void Cancel(ulong token, UringOperation operation)
    {
        ref var sqe = ref PrepareSqe(UringAbi.OpAsyncCancel, -1, token, operation | UringOperation.Cancel);
        sqe.Flags = UringAbi.SqeSkipSuccess;
        sqe.Address = token | (ulong)operation;
    }

    public override void Dispose()
    {
        _ring.Dispose();
        ReceiveBuffers.Dispose();
        StreamBuffers.Dispose();
        NativeMemory.Free(_wakeReadBuffer);
        base.Dispose();
    }

    private protected override void Initialize()
    {
        _ring.Enable();
        SubmitWakeRead();
    }

    private protected override void Wait(long timeoutNs)
    {
        var result = _ring.Enter(timeoutNs == 0 || _silentSends.HasDependentWork ? 0u : 1u, timeoutNs);
        SyscallCount = _ring.EnterCount;
        OnWoken();
        if (result < 0)
            CheckEnterError(-result);
        _silentSends.CompleteAll();
        ReapCompletions();
    }

    private protected override void AbandonAll()
    {
        foreach (var handler in _handlers.Snapshot())
            handler.Abandon();
    }

    private static void CheckEnterError(int errno)
    {
        switch (errno)
        {
            case Errno.TimerExpired or Errno.Interrupted:
                break;
            case Errno.TryAgain or Errno.Busy:
                // The kernel lacks memory for requests, or its completions have to be read first. Nothing was lost.
                Thread.Yield();
                break;
            default:
                throw new UringException("io_uring_enter", errno);
        }
    }

    private void ReapCompletions()
    {
        var (head, tail) = _ring.GetCompletionRange();
        for (uint reapedCount = 1; head != tail; reapedCount++)
        {
            Dispatch(_ring.GetCqe(head++));
            if (reapedCount % ReleaseBatchSize != 0)
                continue;
            ReceiveBuffers.Publish();
            _ring.AdvanceCq(head);
        }

        ReceiveBuffers.Publish();
        _ring.AdvanceCq(head);
    }

    private void Dispatch(Cqe completion)
    {
        var operation = (UringOperation)(byte)completion.UserData;
        if (operation == UringOperation.Wake)
            SubmitWakeRead();
        else if ((operation & UringOperation.Cancel) == 0)
            Complete(_handlers.Find(completion.UserData), operation, completion);
        else if (completion.Result == -Errno.NoEntry)
            _handlers.Find(completion.UserData)?.OnCancelFailed(operation & ~UringOperation.Cancel);
    }

    private static void Complete(ICompletionHandler? handler, UringOperation operation, Cqe completion)
    {
        // Nearly all handlers are connections, and this avoids an interface call.
        if (handler is UringConnection connection)
            connection.OnCompleted(operation, completion.Result, completion.Flags);
        else
            handler?.OnCompleted(operation, completion.Result, completion.Flags);
    }

    private void SubmitWakeRead()
    {
        ref var sqe = ref PrepareSqe(UringAbi.OpRead, WakeFd, 0, UringOperation.Wake);
        sqe.Address = (ulong)_wakeReadBuffer;
        sqe.Length = sizeof(ulong);
    }
}
