namespace Dcp.Net;

/// <summary>The settings of a listener.</summary>
public sealed record ListenSettings
{
    public static readonly ListenSettings Default = new();

    /// <summary>Limit of connections that the kernel holds until they are accepted.</summary>
    public int Backlog { get; init; } = 128;

    /// <summary>SO_REUSEPORT: several processes share the port.</summary>
    public bool ReusePort { get; init; }

    /// <summary>
    /// An existing listening socket from another process, which the listener will own; null to open one.
    /// </summary>
    public int? Descriptor { get; init; }

    /// <summary>
    /// Accept no connection before <see cref="Listener.Start"/>. Connections wait in the kernel, and another process
    /// with the same socket may accept them. Two processes must not wait at the same time: if one is woken for a
    /// connection and then stops, the connection is never accepted.
    /// </summary>
    public bool StartsPaused { get; init; }

    /// <summary>
    /// The listener also owns the file of the Unix socket in <see cref="Descriptor"/>, and removes it.
    /// </summary>
    public bool OwnsSocketFile { get; init; }

    /// <summary>
    /// Also accept connections when the open files for clients are used up, as long as some are left.
    /// </summary>
    public bool UsesDescriptorReserve { get; init; }

    /// <summary>TCP_DEFER_ACCEPT: accept a connection only once its first bytes have arrived.</summary>
    public bool DeferAccept { get; init; }

    /// <summary>The file mode of a Unix socket, or null for the process's umask.</summary>
    public UnixFileMode? UnixMode { get; init; }

    /// <summary>The id of the group for a Unix socket, or null for the process's own.</summary>
    public uint? UnixGroupId { get; init; }

    /// <summary>The options of accepted sockets.</summary>
    public SocketSettings SocketSettings { get; init; } = SocketSettings.Default;
}
