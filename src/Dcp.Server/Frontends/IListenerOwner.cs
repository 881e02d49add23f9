using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Frontends;

/// <summary>A part of the configuration that accepts clients at addresses of its own.</summary>
internal interface IListenerOwner
{
    /// <summary>Its name in messages, such as <c>frontend "in"</c>.</summary>
    string Title { get; }

    IReadOnlyList<BindAddress> Binds { get; }

    ListenSettings ListenOptions { get; }

    /// <summary>The open listeners. Only one caller at a time may change the list.</summary>
    List<Listener> Listeners { get; }

    /// <summary>Accepts a new client. On its reactor.</summary>
    void Accept(Connection connection);
}
