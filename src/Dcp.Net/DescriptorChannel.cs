using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>
/// A connected Unix socket that transfers bytes and descriptors between processes (SCM_RIGHTS). Its calls block, so
/// they need threads of their own: one that sends and one that receives. Owns its descriptor.
/// </summary>
public sealed unsafe class DescriptorChannel(int descriptor) : IDisposable
{
    /// <summary>Limit of descriptors in one message.</summary>
    public const int MaxDescriptorsPerMessage = 8;

    private const int ScmRights = 1;
    private const int MessageCloseOnExec = 0x40000000;
    private const int ControlTruncatedFlag = 0x8;
    private const int ShutdownBoth = 2;
    private const int TooManyReferencesErrno = 109;
    private const int DuplicateCloseOnExec = 1030;
    private const int MaxRetries = 10_000;
    private const int ControlHeaderSize = 16;
    private const int ControlBufferSize = ControlHeaderSize + (MaxDescriptorsPerMessage * sizeof(int));

    private int _descriptor = MakeBlocking(descriptor);

    /// <summary>A channel over the connection of <paramref name="socket"/>, which cannot be used afterwards.</summary>
    public static DescriptorChannel FromSocket(Socket socket) => new(SocketFactory.DetachHandle(socket));

    /// <summary>
    /// The operating system user of the other process at the time when it began to listen, or connected.
    /// </summary>
    public uint? PeerUserId => UnixPeer.Find(_descriptor)?.UserId;

    /// <summary>
    /// Makes a call fail with <see cref="SocketError.TimedOut"/> if the other process neither sends nor reads for this
    /// long. Zero removes the limit.
    /// </summary>
    public void SetTimeouts(TimeSpan receive, TimeSpan send) =>
        SocketDescriptor.SetTimeouts(_descriptor, receive, send);

    /// <summary>Sends all bytes. The descriptors go with the first of them, and stay open here.</summary>
    /// <exception cref="SocketException">The other process has ended, or the system refuses.</exception>
    public void Send(ReadOnlySpan<byte> bytes, ReadOnlySpan<int> descriptors)
    {
        var control = stackalloc byte[ControlBufferSize];
        fixed (byte* data = bytes)
        {
            for (var sentBytes = 0; sentBytes < bytes.Length; )
            {
                Iovec vector = new() { Base = data + sentBytes, Length = (nuint)(bytes.Length - sentBytes) };
                MsgHeader message = new() { Vectors = &vector, VectorCount = 1 };
                if (sentBytes == 0 && descriptors.Length > 0)
                    WriteDescriptors(ref message, control, descriptors);
                var count = SendMessage(_descriptor, &message);
                sentBytes += count;
            }
        }
    }

    /// <summary>
    /// Receives the available bytes, at least one, and adds their descriptors, which belong to the caller. 0 if the
    /// other side has closed the channel.
    /// </summary>
    /// <exception cref="SocketException">The channel is broken, or this process may not open more files.</exception>
    public int Receive(Span<byte> buffer, List<int> descriptors)
    {
        var control = stackalloc byte[ControlBufferSize];
        fixed (byte* data = buffer)
        {
            while (true)
            {
                Iovec vector = new() { Base = data, Length = (nuint)buffer.Length };
                MsgHeader message = new()
                {
                    Vectors = &vector,
                    VectorCount = 1,
                    Control = control,
                    ControlLength = ControlBufferSize,
                };
                var count = (int)Libc.ReceiveMessage(_descriptor, &message, MessageCloseOnExec);
                if (count >= 0)
                {
                    ReadDescriptors(message, control, descriptors);
                    // The kernel has dropped a descriptor, and later descriptors would be mismatched.
                    return (message.Flags & ControlTruncatedFlag) == 0
                        ? count
                        : throw new SocketException((int)SocketError.TooManyOpenSockets);
                }

                var errno = Marshal.GetLastPInvokeError();
                if (errno != Errno.Interrupted)
                    throw ToException(errno);
            }
        }
    }

    /// <summary>Wakes a thread that waits in <see cref="Receive"/>. Any thread.</summary>
    public void Shutdown() => _ = Libc.Shutdown(_descriptor, ShutdownBoth);

    /// <summary>Takes the descriptor out of the channel, which cannot be used afterwards.</summary>
    public int DetachDescriptor()
    {
        var descriptor = _descriptor;
        _descriptor = -1;
        return descriptor;
    }

    /// <summary>Returns a second descriptor of the same socket; negative if the system has none left.</summary>
    public static int Duplicate(int descriptor) => Libc.Fcntl(descriptor, DuplicateCloseOnExec, 0);

    /// <summary>Closes an unused descriptor.</summary>
    public static void Close(int unusedDescriptor) => _ = Libc.Close(unusedDescriptor);

    public void Dispose()
    {
        if (_descriptor >= 0)
            _ = Libc.Close(DetachDescriptor());
    }

    private static SocketException ToException(int errno) =>
        errno == Errno.TryAgain
            ? new((int)SocketError.TimedOut, "the other process does not respond")
            : new((int)Errno.ToSocketError(errno));

    private static int MakeBlocking(int descriptor)
    {
        SocketDescriptor.SetBlocking(descriptor, true);
        return descriptor;
    }

    private static void WriteDescriptors(ref MsgHeader message, byte* control, ReadOnlySpan<int> descriptors)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(
            descriptors.Length,
            MaxDescriptorsPerMessage,
            nameof(descriptors)
        );
        var length = ControlHeaderSize + (descriptors.Length * sizeof(int));
        *(nuint*)control = (nuint)length;
        *(int*)(control + 8) = Libc.SolSocket;
        *(int*)(control + 12) = ScmRights;
        descriptors.CopyTo(new Span<int>(control + ControlHeaderSize, descriptors.Length));
        message.Control = control;
        message.ControlLength = (nuint)length;
    }

    private static void ReadDescriptors(in MsgHeader message, byte* control, List<int> descriptors)
    {
        if (
            message.ControlLength < ControlHeaderSize
            || *(int*)(control + 8) != Libc.SolSocket
            || *(int*)(control + 12) != ScmRights
        )
            return;
        var count = ((int)*(nuint*)control - ControlHeaderSize) / sizeof(int);
        for (var i = 0; i < count; i++)
            descriptors.Add(((int*)(control + ControlHeaderSize))[i]);
    }

    /// <summary>The kernel limits the number of descriptors in transit, until the other side receives them.</summary>
    private static int SendMessage(int descriptor, MsgHeader* message)
    {
        SpinWait spinWait = new();
        for (var retries = 0; ; retries++)
        {
            var count = (int)Libc.SendMessage(descriptor, message, Libc.MessageNoSignal);
            if (count >= 0)
                return count;
            var errno = Marshal.GetLastPInvokeError();
            if (errno == Errno.Interrupted)
                continue;
            if (errno != TooManyReferencesErrno || retries >= MaxRetries)
                throw ToException(errno);
            spinWait.SpinOnce();
        }
    }
}
