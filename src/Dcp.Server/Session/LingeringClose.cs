using Dcp.Net;

namespace Dcp.Server.Session;

/// <summary>
/// Closes the connection of a client that was sent an error while it was sending, so that it can read the error. Data
/// that arrives after a close is answered with a reset, which discards the error, and drivers do not look for an error
/// while they send. So dcp drops the client's data until it pauses, ends its own side, and closes the connection when
/// the client has ended too. This takes a moment at most. On the connection's reactor.
/// </summary>
internal sealed class LingeringClose : IConnectionOwner
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    private readonly Connection _connection;
    private readonly ReactorTimer _limit;
    private ReactorTimer? _look;
    private bool _hasHeard;

    private LingeringClose(Connection connection)
    {
        _connection = connection;
        _limit = connection.Reactor.Schedule(s_limit, End);
        connection.Owner = this;
    }

    /// <param name="isSending">The client may be in the middle of a message. Otherwise dcp ends its side at once,
    /// because libpq reports the error only then.</param>
    internal static void Close(Connection connection, bool isSending)
    {
        connection.Flush();
        if (!connection.IsAlive)
        {
            connection.Close();
            return;
        }

        LingeringClose farewell = new(connection);
        if (isSending)
            farewell.Listen();
        else
            connection.ShutdownOutput();
        farewell.OnActivity(connection);
    }

    public void OnActivity(Connection connection)
    {
        _hasHeard |= !connection.Input.IsEmpty;
        connection.Consume(connection.Input.Length);
        if (!connection.IsAlive)
            End();
    }

    private void Listen()
    {
        _hasHeard = false;
        _look = _connection.Reactor.Schedule(s_pause, () =>
        {
            if (_hasHeard)
                Listen();
            else
                _connection.ShutdownOutput();
        });
    }

    private void End()
    {
        _look?.Cancel();
        _limit.Cancel();
        _connection.Close();
    }
}
