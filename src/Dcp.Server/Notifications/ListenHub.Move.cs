using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <content>
/// Replaces a listening connection that must close with a new one to the same database. No client misses a notification
/// or gets one twice: those before a marker in the database's queue come from the old connection, those after it from
/// the new one.
/// </content>
internal sealed partial class ListenHub
{
    /// <summary>No client waits for a move away from an unused role, and each try may be a failed login.</summary>
    private static readonly TimeSpan s_optionalMoveDelay = TimeSpan.FromMinutes(1);

    private readonly HubPoolChooser _poolChooser = new();
    private long? _moveFailedAt;
    private bool _isRetryScheduled;

    /// <summary>
    /// The connection can be moved: it still has clients, and the database is still the same. Another database has
    /// other notifications.
    /// </summary>
    private bool CanMove(ServerConnection server)
    {
        if (server.HasMoved || (_subscribers.IsEmpty && _handovers.Count == 0))
            return false;
        var database = server.Pool.Database;
        return database.Config.DbName == server.DbName
            && server
                .Pool.PoolSet.GetTargets(database)
                .States.Any(targetState => _endPoint.Equals(targetState.EndPoint));
    }

    private bool ShouldMove(ServerConnection server)
    {
        var isPaused = server.Pool.Constraints.IsPaused;
        var now = Reactor.Clock.GetTimestamp();
        var delay = server.CloseReason == CloseReason.RoleUnused ? s_optionalMoveDelay : s_retryDelay;
        if (!isPaused && !(_moveFailedAt is { } failedAt && Reactor.Elapsed(failedAt, now) < delay))
            return true;

        // Each notification leads here, and each timer leads here again.
        if (!_isRetryScheduled)
        {
            _isRetryScheduled = true;
            Reactor.Schedule(s_retryDelay, () =>
            {
                _isRetryScheduled = false;
                _signal.Set();
            });
        }

        return false;
    }

    /// <summary>
    /// Opens the new connection, which listens to the same channels. Null if that is not possible now; the old one then
    /// stays in use.
    /// </summary>
    private async Task<ServerConnection?> MoveAsync(ServerConnection oldServer, HashSet<string> activeChannels)
    {
        if (await OpenReplacementAsync(oldServer) is not { } newServer)
            return null;
        var markerToken = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
        var (oldReachedMarker, newReachedMarker) = (false, false);
        List<byte[]> oldAfterMarker = [];
        oldServer.RouteNotifications(body =>
        {
            if (oldReachedMarker)
                oldAfterMarker.Add(body.ToArray());
            else if (IsMarker(body, markerToken))
                oldReachedMarker = true;
            else
                OnNotification(body);
        });
        List<byte[]> newAfterMarker = [];
        var heldBytes = 0L;
        newServer.RouteNotifications(body =>
        {
            // A burst can come between the marker and the query's end. It makes the move fail, and loses nothing.
            if (!newReachedMarker)
                newReachedMarker = IsMarker(body, markerToken);
            else if ((heldBytes += body.Length) <= NotificationBudget.MinBytesPerServer)
                newAfterMarker.Add(body.ToArray());
        });
        var error = await ServerQuery.RunAsync(
            newServer,
            $"{GetSetupSql(newServer)};" + ChannelSet.Empty.GetDiffSql(ChannelSet.From(activeChannels))
        ) ?? await Marker.SendAsync(newServer, MarkerChannel, markerToken);
        var isNewReady = error is null && newReachedMarker && heldBytes <= NotificationBudget.MinBytesPerServer;
        var hasMoved = isNewReady && await ListenUntilAsync(oldServer, () => oldReachedMarker);
        if (!hasMoved)
            newServer.Pool.Discard(
                newServer,
                error is null ? CloseReason.ListenMoveFailed : CloseReason.FromError(error)
            );
        foreach (var body in hasMoved ? newAfterMarker : oldAfterMarker)
            OnNotification(body);
        if (!hasMoved)
            return null;
        ResetMove();
        return newServer;
    }

    private async Task<ServerConnection?> OpenReplacementAsync(ServerConnection oldServer)
    {
        _moveFailedAt = Reactor.Clock.GetTimestamp();
        if (_poolChooser.Choose(oldServer, Subscriptions) is not { } pool)
            return null;
        var credentials = pool.Credentials;
        var (server, error) = await ServerActivator.OpenListeningAsync(pool, _endPoint, ClientEncoding, Reactor);

        // The database refuses this role only, so the next one is tried at once.
        if (error?.SqlState is ['2', '8', ..] or SqlState.InsufficientPrivilege)
        {
            _poolChooser.OnRefused(pool, credentials, Reactor.Clock.GetTimestamp());
            _moveFailedAt = null;
        }

        return server;
    }

    private void ResetMove()
    {
        _moveFailedAt = null;
        _poolChooser.Reset();
    }

    /// <summary>Continues to listen on the old connection. False if it ends, or if this takes too long.</summary>
    private async Task<bool> ListenUntilAsync(ServerConnection oldServer, Func<bool> condition)
    {
        using Deadline deadline = new(_signal, oldServer.Pool.Settings.EffectiveConnectTimeout);
        while (true)
        {
            var isAlive = AsyncMessages.Drain(oldServer) is null;
            if (condition())
                return true;
            if (!isAlive || !oldServer.Connection!.IsAlive || deadline.IsExpired)
                return false;
            await _signal.WaitAsync();
        }
    }

    private bool IsMarker(ReadOnlySpan<byte> body, string markerToken) =>
        NotificationMessage.TryParse(body, out var message)
        && ChannelEncoding.GetString(message.Channel) == MarkerChannel
        && ChannelEncoding.GetString(message.Payload) == markerToken;
}
