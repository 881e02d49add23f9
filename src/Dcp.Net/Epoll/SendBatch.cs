using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>
/// Sends on many sockets with one system call, <c>io_submit</c>, which containers allow. On sockets that do not block
/// it works at once, like <c>send</c>. Each send wakes a process, which may take the core as soon as the call returns.
/// With a call for each send, a busy loop would lose its core many times in one turn. A broken
/// connection also raises SIGPIPE, which .NET ignores. If the kernel refuses any part of this, each connection sends
/// for itself. Reactor thread.
/// </summary>
internal sealed unsafe class SendBatch : IDisposable
{
    private const int Capacity = 64;
    private const ushort WriteCommand = 1;

    private static readonly (long Setup, long Destroy, long Submit) s_syscalls =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? (206, 207, 209) : (0, 1, 2);

    private readonly EpollConnection[] _connections = new EpollConnection[Capacity];
    private readonly Request* _requests = (Request*)NativeMemory.AllocZeroed(Capacity, (nuint)sizeof(Request));

    /// <summary>The kernel's context, which is also the address of its results; null if it has refused one.</summary>
    private readonly ResultRing* _context;
    private int _requestCount;

    internal SendBatch()
    {
        ResultRing* context = null;
        var isSupported = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;
        if (!isSupported || Libc.Syscall(s_syscalls.Setup, Capacity, (long)&context, 0, 0, 0) != 0)
            return;
        _context = context;
        IsEnabled = context->HasKnownLayout;
    }

    internal bool IsEnabled { get; private set; }

    /// <summary>
    /// Sends the output that waits in these connections. Each connection later sends any remainder itself.
    /// </summary>
    internal void Send(List<EpollConnection> connections)
    {
        if (!IsEnabled || connections.Count < 2)
            return;
        foreach (var connection in connections)
        {
            if (!connection.TryGetUnsent(out var data, out var length))
                continue;
            _requests[_requestCount] = new Request
            {
                Index = _requestCount,
                Operation = WriteCommand,
                Descriptor = connection.Descriptor,
                Data = data,
                Length = length,
            };
            _connections[_requestCount++] = connection;
            if (_requestCount == Capacity)
                Submit();
        }

        Submit();
    }

    public void Dispose()
    {
        if (_context != null)
            _ = Libc.Syscall(s_syscalls.Destroy, (long)_context, 0, 0, 0, 0);
        NativeMemory.Free(_requests);
    }

    private void Submit()
    {
        if (_requestCount > 1)
        {
            var requestPointers = stackalloc Request*[_requestCount];
            for (var i = 0; i < _requestCount; i++)
                requestPointers[i] = _requests + i;
            if (Libc.Syscall(s_syscalls.Submit, (long)_context, _requestCount, (long)requestPointers, 0, 0) > 0)
                ReadResults();
            else if (Marshal.GetLastPInvokeError() != Errno.TryAgain)
                IsEnabled = false;
        }

        Array.Clear(_connections, 0, _requestCount);
        _requestCount = 0;
    }

    /// <summary>
    /// A write to a socket ends within <c>io_submit</c>, so all results are in the ring. Reading them there saves a
    /// call of <c>io_getevents</c>, whose refusal would leave it unknown which bytes were sent.
    /// </summary>
    private void ReadResults()
    {
        var results = (Result*)(_context + 1);
        var tail = Volatile.Read(ref _context->Tail);
        for (var i = _context->Head; i != tail; i = i + 1 == _context->Length ? 0 : i + 1)
        {
            var result = (int)results[i].BytesOrError;
            if (result is >= 0 or -Errno.TryAgain || Errno.IsConnectionLoss(-result))
                _connections[results[i].Index].RecordSendResult(result);
            else
                IsEnabled = false;
        }

        Volatile.Write(ref _context->Head, tail);
    }

    /// <summary><c>struct aio_ring</c>, which its results follow.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct ResultRing
    {
        [FieldOffset(4)]
        internal uint Length;

        [FieldOffset(8)]
        internal uint Head;

        [FieldOffset(12)]
        internal uint Tail;

        [FieldOffset(16)]
        internal uint Magic;

        [FieldOffset(24)]
        internal uint IncompatibleFeatures;

        /// <summary>False in gVisor, which cannot write to sockets in this way either.</summary>
        internal readonly bool HasKnownLayout => Magic == 0xa10a10a1 && IncompatibleFeatures == 0;
    }

    /// <summary><c>struct iocb</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct Request
    {
        [FieldOffset(0)]
        internal long Index;

        [FieldOffset(16)]
        internal ushort Operation;

        [FieldOffset(20)]
        internal int Descriptor;

        [FieldOffset(24)]
        internal byte* Data;

        [FieldOffset(32)]
        internal long Length;
    }

    /// <summary><c>struct io_event</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct Result
    {
        [FieldOffset(0)]
        internal long Index;

        /// <summary>The number of bytes, or a negative errno.</summary>
        [FieldOffset(16)]
        internal long BytesOrError;
    }
}
