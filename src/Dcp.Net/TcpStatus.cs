namespace Dcp.Net;

/// <summary>The kernel's view of a TCP connection (TCP_INFO).</summary>
/// <param name="Retransmits">How often the oldest unacknowledged segment has been sent again.</param>
/// <param name="TimeSinceData">The time since the kernel last received data, whether or not it has been read.</param>
/// <param name="TimeSinceAck">The time since it last received an acknowledgment.</param>
public readonly record struct TcpStatus(int Retransmits, TimeSpan TimeSinceData, TimeSpan TimeSinceAck);
