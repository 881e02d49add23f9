namespace Dcp.Server.Cluster;

/// <summary>Receives the group's events, always on the same thread, which must not be blocked.</summary>
internal interface IGroupHandler
{
    /// <summary>The contact to the local Corosync is established. A membership follows.</summary>
    /// <param name="nodeId">The number of this host in Corosync.</param>
    void OnConnected(int nodeId);

    void Receive(GroupEvent groupEvent);

    /// <summary>
    /// There is no contact, because Corosync or its library is missing, or because the connection broke. Called again
    /// after each failed attempt.
    /// </summary>
    void OnDisconnected(string reason);

    /// <summary>Handles an error in dcp. The link then joins the group again.</summary>
    void OnError(Exception exception);

    /// <summary>
    /// Called regularly, about every <see cref="Corosync.CorosyncLink.TickInterval"/>, with or without contact.
    /// </summary>
    void OnTick();
}
