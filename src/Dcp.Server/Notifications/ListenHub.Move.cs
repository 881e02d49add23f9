using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <content>
/// Replaces a connection that has to be closed by another one to the same database. No client misses a notification or
/// gets one twice: those before a marker in the database's queue come from the old connection, those after it from the
/// new one.
/// </content>
internal sealed partial class ListenHub
{
    private string? _dbName;
    private long? _moveFailedAt;

    /// <summary>
    /// The connection can be moved: it still has clients, and the database is still the same. Another database has
    /// other notifications.
    /// </summary>
    private bool CanMove(ServerConnection server)
    {
        if (_subscribers.Count == 0 && _handovers.Count == 0)
            return false;
        var database = server.Pool.Database;
        return database.Config.DbName == _dbName
            && server.Pool.Set.GetTargets(database).Members.Any(targetState => _endPoint.Equals(targetState.EndPoint));
    }

    private bool ShouldMove(ServerConnection server)
    {
        var pools = server.Pool.Set;
        var isPaused = pools.IsAllPaused || server.Pool.Database.IsPaused;
        var now = Reactor.Clock.GetTimestamp();
        if (!isPaused && !(_moveFailedAt is { } failedAt && Reactor.Elapsed(failedAt, now) < s_retryDelay))
            return true;
        Reactor.Schedule(s_retryDelay, _signal.Set);
        return false;
    }

    /// <summary>
    /// Opens the new connection, which listens to the same channels. Null if that is not possible now; the old one then
    /// stays in use.
    /// </summary>
    private async Task<ServerConnection?> MoveAsync(ServerConnection old, HashSet<string> activeChannels)
    {
        _moveFailedAt = Reactor.Clock.GetTimestamp();
        var next = await ServerActivator.OpenListeningAsync(old.Pool, _endPoint, Encoding, Reactor);
        if (next is null)
            return null;
        var token = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
        var (oldReachedMarker, nextReachedMarker) = (false, false);
        List<byte[]> oldAfterMarker = [];
        old.RouteNotifications(body =>
        {
            if (oldReachedMarker)
                oldAfterMarker.Add(body.ToArray());
            else if (IsMarker(body, token))
                oldReachedMarker = true;
            else
                OnNotification(body);
        });
        List<byte[]> newAfterMarker = [];
        next.RouteNotifications(body =>
        {
            if (nextReachedMarker)
                newAfterMarker.Add(body.ToArray());
            else
                nextReachedMarker = IsMarker(body, token);
        });
        var marker = Quote.Identifier(MarkerChannel);
        var error = await ServerQuery.RunAsync(
            next,
            $"{SetupSql};LISTEN {marker};{ChannelSet.Empty.GetDiffSql(ChannelSet.From(activeChannels))}"
        ) ?? await ServerQuery.RunAsync(next, $"NOTIFY {marker},'{token}'");
        var isDone = error is null && nextReachedMarker && await ListenUntilAsync(old, () => oldReachedMarker);
        if (!isDone)
            old.Pool.Discard(next, error is null ? CloseReason.ListenMoveFailed : CloseReason.FromError(error));
        foreach (var body in isDone ? newAfterMarker : oldAfterMarker)
            OnNotification(body);
        _dispatcher.Send();
        if (isDone)
            _moveFailedAt = null;
        return isDone ? next : null;
    }

    /// <summary>Continues to listen on the old connection. False if it ends, or if this takes too long.</summary>
    private async Task<bool> ListenUntilAsync(ServerConnection old, Func<bool> condition)
    {
        using Deadline deadline = new(_signal, old.Pool.Settings.ConnectTimeout);
        while (true)
        {
            var isAlive = AsyncMessages.Drain(old) is null;
            _dispatcher.Send();
            if (condition())
                return true;
            if (!isAlive || !old.Connection!.IsAlive || deadline.IsExpired)
                return false;
            await _signal.WaitAsync();
        }
    }

    private bool IsMarker(ReadOnlySpan<byte> body, string token) =>
        NotificationMessage.TryParse(body, out var message)
        && ChannelEncoding.GetString(message.Channel) == MarkerChannel
        && ChannelEncoding.GetString(message.Payload) == token;
}
