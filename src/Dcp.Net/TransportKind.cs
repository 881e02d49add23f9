namespace Dcp.Net;

/// <summary>The kind of IO in a transport.</summary>
public enum TransportKind
{
    /// <summary>io_uring if it is available and has no drawback on this kernel, otherwise sockets.</summary>
    Auto,
    IoUring,
    Sockets,
}
