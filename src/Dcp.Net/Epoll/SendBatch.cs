using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>
/// Sends on many sockets with one system call, <c>io_submit</c>, which containers allow. On sockets that do not block
/// it works at once, like <c>send</c>. Each send wakes a process, which may take the core as soon as the call returns.
/// With a call for each send, a busy loop would lose its core many times in one turn. A broken
/// connection also raises SIGPIPE, which .NET ignores. Reactor thread.
/// </summary>
internal sealed unsafe class SendBatch : IDisposable
{
    private const int Capacity = 64;
    private const ushort WriteCommand = 1;

    private static readonly (long Setup, long Destroy, long Submit, long GetEvents) s_syscalls =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? (206, 207, 209, 208) : (0, 1, 2, 4);

    private readonly EpollConnection[] _connections = new EpollConnection[Capacity];
    private readonly Request* _requests = (Request*)NativeMemory.AllocZeroed(Capacity, (nuint)sizeof(Request));

    /// <summary>The kernel's context; 0 if it has refused one, and each connection sends for itself.</summary>
    private long _aioContext;
    private int _requestCount;

    internal SendBatch()
    {
        long context = 0;
        var isSupported = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;
        if (isSupported && Libc.Syscall(s_syscalls.Setup, Capacity, (long)&context, 0, 0, 0) == 0)
            _aioContext = context;
    }

    /// <summary>
    /// Sends the output that waits in these connections. Each connection later sends any remainder itself.
    /// </summary>
    internal void Send(List<EpollConnection> connections)
    {
        if (_aioContext == 0 || connections.Count < 2)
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
        if (_aioContext != 0)
            _ = Libc.Syscall(s_syscalls.Destroy, _aioContext, 0, 0, 0, 0);
        _aioContext = 0;
        NativeMemory.Free(_requests);
    }

    private void Submit()
    {
        var requestPointers = stackalloc Request*[Capacity];
        var results = stackalloc Result[Capacity];
        for (var i = 0; i < _requestCount; i++)
            requestPointers[i] = _requests + i;
        var remaining =
            _requestCount < 2
                ? 0
                : Libc.Syscall(s_syscalls.Submit, _aioContext, _requestCount, (long)requestPointers, 0, 0);
        while (remaining > 0)
        {
            var completedCount = Libc.Syscall(
                s_syscalls.GetEvents,
                _aioContext,
                remaining,
                remaining,
                (long)results,
                0
            );
            if (completedCount < 0 && Marshal.GetLastPInvokeError() is var errno and not Errno.Interrupted)
                throw new IOException($"io_getevents: {Marshal.GetPInvokeErrorMessage(errno)}");
            for (var i = 0; i < completedCount; i++, remaining--)
                _connections[results[i].Index].RecordSendResult((int)results[i].BytesOrError);
        }

        Array.Clear(_connections, 0, _requestCount);
        _requestCount = 0;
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
