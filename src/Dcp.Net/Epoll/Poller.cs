using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Epoll;

/// <summary>
/// An epoll instance. .NET's own event loop (in <c>SocketAsyncEngine</c>) runs its callbacks on
/// the thread pool, or, with a switch for the whole process, on one thread for all sockets of all libraries. An event
/// loop of dcp's own needs neither.
/// </summary>
internal sealed unsafe class Poller : IDisposable
{
    internal const uint Readable = 0x001;
    internal const uint Writable = 0x004;
    internal const uint Error = 0x008;
    internal const uint HungUp = 0x010;
    internal const uint PeerClosed = 0x2000;

    /// <summary>
    /// Reports only changes, so that nothing has to be changed while a connection does not want to read or write.
    /// </summary>
    internal const uint EdgeTriggered = 1u << 31;

    private const int MaxEvents = 512;

    /// <summary><c>struct epoll_event</c> is packed on x64 only.</summary>
    private static readonly int s_dataOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int s_eventSize = s_dataOffset + sizeof(ulong);

    private readonly int _fd = Libc.EpollCreate(Libc.EpollCloseOnExec);
    private readonly byte* _events = (byte*)NativeMemory.Alloc((nuint)(MaxEvents * s_eventSize));

    /// <summary>The number of calls of <c>epoll_wait</c>.</summary>
    internal long WaitCount { get; private set; }

    /// <summary>
    /// Begins to report events of a descriptor. The kernel refuses if it is out of memory, or if the user already
    /// watches as many as <c>fs.epoll.max_user_watches</c> allows.
    /// </summary>
    internal SocketError Add(int fd, uint events, ulong userData) => Control(Libc.EpollAdd, fd, events, userData);

    /// <summary>Replaces the watched events. Those that already apply are reported.</summary>
    internal SocketError Modify(int fd, uint events, ulong userData) => Control(Libc.EpollModify, fd, events, userData);

    internal void Remove(int fd) => _ = Control(Libc.EpollDelete, fd, 0, 0);

    /// <summary>
    /// Returns the number of events, after at most <paramref name="timeoutMs"/> milliseconds (negative: without limit).
    /// </summary>
    internal int Wait(int timeoutMs)
    {
        WaitCount++;
        var count = Libc.EpollWait(_fd, _events, MaxEvents, timeoutMs);
        if (count >= 0)
            return count;
        var errno = Marshal.GetLastPInvokeError();
        return errno == Errno.Interrupted
            ? 0
            : throw new IOException($"epoll_wait: {Marshal.GetPInvokeErrorMessage(errno)}");
    }

    internal (uint Events, ulong UserData) GetEvent(int index)
    {
        var entry = _events + (index * s_eventSize);
        return (*(uint*)entry, *(ulong*)(entry + s_dataOffset));
    }

    public void Dispose()
    {
        _ = Libc.Close(_fd);
        NativeMemory.Free(_events);
    }

    private SocketError Control(int operation, int fd, uint events, ulong userData)
    {
        var epollEvent = stackalloc byte[s_eventSize];
        *(uint*)epollEvent = events;
        *(ulong*)(epollEvent + s_dataOffset) = userData;
        return Libc.EpollControl(_fd, operation, fd, epollEvent) == 0
            ? SocketError.Success
            : Errno.ToSocketError(Marshal.GetLastSystemError());
    }
}
