using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>
/// A duplicate descriptor of another process's non-blocking socket. dcp's transport may make the socket blocking, which
/// affects both processes. If the takeover is abandoned, this makes it non-blocking again.
/// </summary>
public sealed class BorrowedSocket(int descriptor) : IDisposable
{
    private int _duplicateDescriptor = DescriptorChannel.Duplicate(descriptor);

    /// <summary>Makes the socket non-blocking again, after dcp has stopped using the socket.</summary>
    public void RestoreNonBlocking()
    {
        if (_duplicateDescriptor >= 0)
            SocketDescriptor.SetBlocking(_duplicateDescriptor, false);
    }

    public void Dispose()
    {
        if (_duplicateDescriptor >= 0)
            _ = Libc.Close(_duplicateDescriptor);
        _duplicateDescriptor = -1;
    }
}
