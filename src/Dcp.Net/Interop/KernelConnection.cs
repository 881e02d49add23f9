using System.Net;
using System.Net.Sockets;

namespace Dcp.Net.Interop;

/// <summary>A connection on one of the kernel's sockets. Its addresses and peer are looked up on first use.</summary>
internal abstract class KernelConnection(Reactor reactor, int fd, AddressFamily family) : Connection(reactor)
{
    private EndPoint? _local;
    private EndPoint? _peer;

    public override EndPoint? LocalEndPoint => _local ??= SocketAddresses.GetLocal(Handle, Family);

    public override uint? PeerUserId => PeerCredentials?.UserId;

    public override int? PeerProcessId => PeerCredentials?.ProcessId;

    public override int Descriptor => Handle;

    private protected AddressFamily Family { get; } = family;

    /// <summary>The descriptor; -1 once it is closed.</summary>
    private protected int Handle { get; set; } = fd;

    private protected override EndPoint? PeerEndPoint => _peer ??= SocketAddresses.GetRemote(Handle, Family);

    private UnixPeer? PeerCredentials => Family == AddressFamily.Unix ? field ??= UnixPeer.Find(Handle) : null;

    internal (EndPoint?, EndPoint?) PeekSocketEndPoints() =>
        (_local ?? SocketAddresses.GetLocal(Handle, Family), _peer ?? SocketAddresses.GetRemote(Handle, Family));
}
