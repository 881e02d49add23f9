namespace Dcp.Server.Session;

/// <summary>Hands clients over to another process, without disconnecting them.</summary>
internal interface ITakeoverSender
{
    /// <summary>
    /// Hands over a client that is ready to leave (<see cref="ClientSession.IsReadyForTransfer"/>), with its server if
    /// it holds one. The session is over when this completes. On the session's reactor.
    /// </summary>
    Task TransferAsync(ClientSession session);

    /// <summary>
    /// Passes on a cancel request that arrived here for a client that has already been handed over. Any thread.
    /// </summary>
    void ForwardCancel(int processId, byte[] secret);
}
