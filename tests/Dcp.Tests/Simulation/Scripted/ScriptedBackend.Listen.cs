using System.Globalization;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <content>
/// LISTEN, UNLISTEN and NOTIFY: they take effect with their transaction, and notifications are sent between
/// transactions.
/// </content>
internal sealed partial class ScriptedBackend
{
    private readonly HashSet<string> _channels = [];
    private readonly List<Action> _commitActions = [];
    private readonly Queue<ScriptedNotification> _pendingNotifications = new();

    /// <summary>Channels that the session listens to.</summary>
    internal IReadOnlyCollection<string> Channels => _channels;

    /// <summary>
    /// Receives a committed notification. It is sent to the client at once, or after the open transaction ends.
    /// </summary>
    internal void Notify(ScriptedNotification notification)
    {
        if (_channels.Contains(notification.Channel))
            _pendingNotifications.Enqueue(notification);
    }

    /// <summary>Sends the waiting notifications, if the session's state allows it.</summary>
    internal void FlushNotifications()
    {
        if (
            _pendingNotifications.Count == 0
            || !_isAwaitingMessage
            || Status != TransactionStatus.Idle
            || IsDisconnected
            || _database.IsStalled
        )
            return;
        WriteNotifications();
        _connection.Flush();
    }

    private void WriteNotifications()
    {
        while (_pendingNotifications.TryDequeue(out var notification))
        {
            // Notifications that were not sent before an UNLISTEN are dropped.
            if (_channels.Contains(notification.Channel))
                ServerMessages.WriteNotificationResponse(
                    _connection,
                    notification.ProcessId,
                    notification.Channel,
                    notification.Payload
                );
        }
    }

    private bool ExecuteListen(ScriptedStatement statement)
    {
        var channel = statement.Argument(0);
        switch (statement.Verb)
        {
            case "listen":
                RunAtCommit(() => _channels.Add(channel));
                break;
            case "unlisten" when channel == "*":
                RunAtCommit(_channels.Clear);
                break;
            case "unlisten":
                RunAtCommit(() => _channels.Remove(channel));
                break;
            default:
                RunAtCommit(() => _database.Notify(this, channel, statement.Argument(1)));
                break;
        }

        return WriteComplete(statement.Verb.ToUpperInvariant());
    }

    private bool WriteNotificationCount() =>
        WriteRow(_database.Notifications.Count.ToString(CultureInfo.InvariantCulture));

    private void RunAtCommit(Action action)
    {
        if (Status == TransactionStatus.Idle)
            action();
        else
            _commitActions.Add(action);
    }

    private void EndListenTransaction(bool isCommit)
    {
        if (isCommit)
            _commitActions.ForEach(action => action());
        _commitActions.Clear();
    }
}
