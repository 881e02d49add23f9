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
    private static readonly TimeSpan s_quietPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly Connection _connection;
    private readonly ReactorTimer _timeoutTimer;
    private ReactorTimer? _quietTimer;
    private bool _hasReceivedData;

    private LingeringClose(Connection connection)
    {
        _connection = connection;
        _timeoutTimer = connection.Reactor.Schedule(s_timeout, End);
        connection.Owner = this;
    }

    /// <param name="isClientSending">The client may be in the middle of a message. Otherwise dcp ends its side at once,
    /// because libpq reports the error only then.</param>
    internal static void Close(Connection connection, bool isClientSending)
    {
        connection.Flush();
        if (!connection.IsAlive)
        {
            connection.Close();
            return;
        }

        LingeringClose closer = new(connection);
        if (isClientSending)
            closer.WaitForQuiet();
        else
            connection.ShutdownOutput();
        closer.OnActivity(connection);
    }

    public void OnActivity(Connection connection)
    {
        _hasReceivedData |= !connection.Input.IsEmpty;
        connection.Consume(connection.Input.Length);
        if (!connection.IsAlive)
            End();
    }

    private void WaitForQuiet()
    {
        _hasReceivedData = false;
        _quietTimer = _connection.Reactor.Schedule(s_quietPeriod, () =>
        {
            if (_hasReceivedData)
                WaitForQuiet();
            else
                _connection.ShutdownOutput();
        });
    }

    private void End()
    {
        _quietTimer?.Cancel();
        _timeoutTimer.Cancel();
        _connection.Close();
    }
}
