using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Listen;

/// <content>
/// Replaces a connection that has to be closed by another one to the same database. No client misses a notification or
/// gets one twice: those before a mark in the database's queue come from the old connection, those after it from the
/// new one.
/// </content>
internal sealed partial class ListenHub
{
    private string? _database;
    private long? _moveFailedAt;

    /// <summary>
    /// The connection can be moved: it still has clients, and the database is still the same. Another database has
    /// other notifications.
    /// </summary>
    private bool MayMove(ServerConnection server)
    {
        if (_told.Count == 0 && _handovers.Count == 0)
            return false;
        var database = server.Pool.Database;
        return database.Config.DbName == _database
            && server.Pool.Set.TargetsOf(database).Members.Any(member => _at.Equals(member.EndPoint));
    }

    private bool IsTimeToMove(ServerConnection server)
    {
        var set = server.Pool.Set;
        var isPaused = set.AllPaused || server.Pool.Database.IsPaused;
        var now = Reactor.Clock.GetTimestamp();
        if (!isPaused && !(_moveFailedAt is { } failed && Reactor.Elapsed(failed, now) < s_retry))
            return true;
        Reactor.Schedule(s_retry, _signal.Set);
        return false;
    }

    /// <summary>
    /// Opens the new connection, which listens to the same channels. Null if that is not possible now; the old one then
    /// stays in use.
    /// </summary>
    private async Task<ServerConnection?> MoveAsync(ServerConnection old, HashSet<string> listened)
    {
        _moveFailedAt = Reactor.Clock.GetTimestamp();
        var next = await ServerStart.OpenListeningAsync(old.Pool, _at, Encoding, Reactor);
        if (next is null)
            return null;
        var token = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
        var (oldHasPassed, nextHasPassed) = (false, false);
        List<byte[]> behind = [];
        old.Notified = body =>
        {
            if (oldHasPassed)
                behind.Add(body.ToArray());
            else if (IsMark(body, token))
                oldHasPassed = true;
            else
                Hear(body);
        };
        List<byte[]> first = [];
        next.Notified = body =>
        {
            if (nextHasPassed)
                first.Add(body.ToArray());
            else
                nextHasPassed = IsMark(body, token);
        };
        var mark = Quote.Name(MarkChannel);
        var error = await ServerQuery.RunAsync(
            next,
            $"{SetUp};LISTEN {mark};{ChannelSet.Empty.Changes(ChannelSet.Of(listened))}"
        ) ?? await ServerQuery.RunAsync(next, $"NOTIFY {mark},'{token}'");
        var isDone = error is null && nextHasPassed && await UntilAsync(old, () => oldHasPassed);
        if (!isDone)
            old.Pool.Discard(next, error?.Message ?? "could not move the LISTEN connection");
        foreach (var body in isDone ? first : behind)
            Hear(body);
        _mail.Send();
        if (isDone)
            _moveFailedAt = null;
        return isDone ? next : null;
    }

    /// <summary>Continues to listen on the old connection. False if it ends, or if this takes too long.</summary>
    private async Task<bool> UntilAsync(ServerConnection old, Func<bool> hasPassed)
    {
        using Deadline deadline = new(_signal, old.Pool.Settings.ConnectTimeout);
        while (true)
        {
            var isAlive = UnaskedMessages.Read(old) is null;
            _mail.Send();
            if (hasPassed())
                return true;
            if (!isAlive || !old.Connection!.IsAlive || deadline.IsOver)
                return false;
            await _signal.WaitAsync();
        }
    }

    private bool IsMark(ReadOnlySpan<byte> body, string token) =>
        NotificationMessage.TryParse(body, out var message)
        && Text.GetString(message.Channel) == MarkChannel
        && Text.GetString(message.Payload) == token;
}
