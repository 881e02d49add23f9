namespace Dcp.Net.Epoll;

/// <summary>Handles the events of a descriptor. Reactor thread only.</summary>
internal interface IReadyHandler
{
    /// <param name="events">The events, as defined in <see cref="Poller"/>.</param>
    void OnReady(uint events);

    /// <summary>The reactor is stopping, so everything has to end.</summary>
    void Abandon();
}
