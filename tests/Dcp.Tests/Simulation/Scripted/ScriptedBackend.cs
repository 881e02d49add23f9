using System.Security.Cryptography;
using System.Text;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>
/// One session of a <see cref="ScriptedDatabase"/>, from startup packet to end. Runs on the test reactor.
/// </summary>
internal sealed partial class ScriptedBackend : IDisposable
{
    private const int MaxMessageLength = 64 * 1024 * 1024;

    private readonly ScriptedDatabase _database;
    private readonly Connection _connection;
    private readonly Signal _signal;
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly ScriptedSession _session;
    private ScriptedParameters _parameters;
    private bool _isSleeping;
    private bool _isAwaitingMessage;
    private bool _isCancelled;

    internal ScriptedBackend(ScriptedDatabase database, Connection connection)
    {
        _database = database;
        _connection = connection;
        _session = new(database);
        _signal = new Signal(connection.Reactor);
        _parameters = database.Schema.RunLoginTrigger(new ScriptedParameters(database.Defaults));
        CancelKey = RandomNumberGenerator.GetBytes(database.CancelKeyLength);
        connection.Owner = _signal;
    }

    internal int ProcessId { get; private set; }

    internal byte[] CancelKey { get; }

    internal string UserName { get; private set; } = "";

    internal string DatabaseName { get; private set; } = "";

    internal TransactionStatus Status { get; private set; } = TransactionStatus.Idle;

    /// <summary>Settings as they are now.</summary>
    internal Dictionary<string, string> Parameters => _parameters.CopyValues();

    private bool IsDisconnected => !_connection.IsAlive;

    internal async Task RunAsync()
    {
        try
        {
            if (await LogInAsync())
            {
                while (await ReadMessageAsync() is var (code, body) && await HandleMessageAsync(code, body)) { }
            }
        }
        finally
        {
            _database.OnBackendEnded(this);
            // Deferred until after the receive callback: bytes being delivered count as unread, and closing would reset
            // the connection.
            _connection.Reactor.Post(_connection.Close);
            Dispose();
        }
    }

    public void Dispose() => _assembler.Dispose();

    /// <summary>
    /// Ends the session with the given error, or aborts it if that is null. Callable from any test thread.
    /// </summary>
    internal void Kill(ErrorFields? shutdownError) => MemoryTransport.RunInContext(_connection.Reactor, () =>
        {
            if (shutdownError is null)
            {
                _connection.Abort();
            }
            else
            {
                BackendMessages.WriteErrorResponse(_connection, shutdownError);
                _connection.Close();
            }

            _signal.Set();
        });

    /// <summary>The server process has ended: it reads nothing more.</summary>
    internal bool HasStoppedReading { get; set; }

    /// <summary>Sends the client a message outside of any response.</summary>
    internal void SendUnsolicited(Action<Connection> write) => MemoryTransport.RunInContext(_connection.Reactor, () =>
        {
            write(_connection);
            _connection.Flush();
        });

    internal void Wake() => MemoryTransport.RunInContext(_connection.Reactor, _signal.Set);

    /// <summary>Cancels the running statement. Does nothing if none is running.</summary>
    internal void Cancel()
    {
        if (!_isSleeping)
            return;
        _isCancelled = true;
        _signal.Set();
    }

    private async Task<bool> HandleMessageAsync(FrontendCode code, byte[] body)
    {
        if (
            _database.DrainError is { } shutdownError
            && Status == TransactionStatus.Idle
            && code != FrontendCode.Terminate
        )
        {
            BackendMessages.WriteErrorResponse(_connection, shutdownError);
            return false;
        }

        if (await MeetFaultAsync(code, body))
            return !IsDisconnected;

        switch (code)
        {
            case FrontendCode.Query when _isSkippingToSync:
                break;
            case FrontendCode.Query:
                if (!TryParseQuery(body, out var sql))
                {
                    CloseWithProtocolViolation();
                    return false;
                }

                await QueryAsync(sql);
                break;
            case FrontendCode.Terminate:
                return false;
            case FrontendCode.CopyData or FrontendCode.CopyDone or FrontendCode.CopyFail:
                // Remaining data of a failed COPY.
                break;
            default:
                await ServeExtendedAsync(code, body);
                break;
        }

        _connection.Flush();
        await DrainAsync();
        return !IsDisconnected;
    }

    /// <summary>Reads the next message. Returns null after a disconnect.</summary>
    private async Task<(FrontendCode Code, byte[] Body)?> ReadMessageAsync()
    {
        while (true)
        {
            if (!_database.IsStalled && !HasStoppedReading && TryReadMessage(out var code, out var body))
                return (code, body);
            if (IsDisconnected && (_database.IsStalled || HasStoppedReading || _connection.Input.IsEmpty))
                return null;
            _isAwaitingMessage = true;
            FlushNotifications();
            await _signal.WaitAsync();
            _isAwaitingMessage = false;
        }
    }

    private bool TryReadMessage(out FrontendCode code, out byte[] body)
    {
        var result = _assembler.Next(_connection.Input, out var consumed, out var type, out var span);
        code = (FrontendCode)type;
        body = span.ToArray();
        _connection.Consume(consumed);
        if (result == AssembleResult.Message)
            _assembler.Reset();
        else if (result != AssembleResult.NeedMore)
            CloseWithProtocolViolation();
        return result == AssembleResult.Message;
    }

    private void CloseWithProtocolViolation()
    {
        BackendMessages.WriteErrorResponse(
            _connection,
            ErrorFields.Fatal(SqlState.ProtocolViolation, "invalid message")
        );
        _connection.Close();
    }

    /// <summary>Waits for the given time, or until a cancel or a disconnect.</summary>
    private async Task DelayAsync(TimeSpan duration)
    {
        var isDue = false;
        var timer = _connection.Reactor.Schedule(duration, () =>
        {
            isDue = true;
            _signal.Set();
        });
        while (!isDue && !_isCancelled && (!IsDisconnected || _database.IgnoresDisconnects))
            await _signal.WaitAsync();
        timer.Cancel();
    }

    private async Task DrainAsync()
    {
        _connection.Flush();
        while (_connection.IsCongested && !IsDisconnected)
            await _signal.WaitAsync();
    }

    private static bool TryParseQuery(byte[] body, out string text)
    {
        var isValid = QueryMessage.TryParse(body, out var message);
        text = Encoding.UTF8.GetString(message.Sql);
        return isValid;
    }
}
