using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>
/// A second descriptor of another process's socket, which that process does not wait on in the kernel. dcp's transport
/// may do so, which changes a setting of the socket for both. If dcp does not take the socket over after all, this
/// restores the setting.
/// </summary>
public sealed class BorrowedSocket(int descriptor) : IDisposable
{
    private int _duplicate = DescriptorChannel.Duplicate(descriptor);

    /// <summary>Restores the setting, after dcp has stopped using the socket.</summary>
    public void RestoreBlockingMode()
    {
        if (_duplicate >= 0)
            SocketDescriptor.SetBlocking(_duplicate, false);
    }

    public void Dispose()
    {
        if (_duplicate >= 0)
            _ = Libc.Close(_duplicate);
        _duplicate = -1;
    }
}
