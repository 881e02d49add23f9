using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Sql;

namespace Dcp.Server.Notifications;

/// <summary>
/// The move of a client's channels from its server to the connection that listens for all clients. A marker in the
/// database's queue of notifications, which has the same order for all sessions, separates the two. The server delivers
/// notifications before the marker, and the listening connection those after it.
/// </summary>
/// <param name="subscription">The client's subscription. Its members are for the client's reactor, unless they say
/// otherwise.</param>
/// <param name="channels">The channels that are new for the client.</param>
internal sealed class ChannelHandover(Subscription subscription, ChannelSet channels)
{
    /// <summary>Any thread.</summary>
    internal Subscription Subscription => subscription;

    /// <inheritdoc cref="Subscription"/>
    internal ChannelSet Channels => channels;

    /// <summary>The payload of the marker, which no other client can know in advance. Any thread.</summary>
    internal string MarkerToken { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));

    /// <summary>Set after each step.</summary>
    internal Signal Signal { get; init; } = new(subscription.Reactor);

    /// <summary>
    /// No server listens to the channels, so the response to the hub's next query takes the place of the marker.
    /// </summary>
    internal bool IsDirect { get; init; }

    /// <summary>The hub has sent a query since it got this handover. For the hub's reactor.</summary>
    internal bool IsQueried { get; set; }

    /// <summary>The hub has reported that it receives the channels. For the hub's reactor.</summary>
    internal bool IsAcknowledged { get; set; }

    /// <summary>
    /// The listening connection receives the channels, and continues to the marker without delivering them.
    /// </summary>
    internal bool IsHubReceiving { get; set; }

    /// <summary>There is no listening connection, or it was lost.</summary>
    internal bool HasFailed { get; set; }

    /// <summary>The client's server has reached the marker.</summary>
    internal bool HasServerReachedMarker { get; set; }

    /// <summary>The listening connection has reached the marker.</summary>
    internal bool HasHubReachedMarker { get; set; }
}
