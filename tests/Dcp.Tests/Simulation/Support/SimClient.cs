using System.Buffers;
using System.Text;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A client of the pooler, on the test reactor. It may be used from the test's thread, which runs the transport in
/// between (<see cref="Execute"/>), or by an async method on that reactor (<see cref="ReadResponseAsync"/>).
/// </summary>
internal sealed class SimClient : IConnectionOwner, IDisposable
{
    private const int MaxMessageLength = 64 * 1024 * 1024;

    private readonly World _world;
    private readonly Signal _signal;
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly Queue<SimResponse> _responses = new();
    private BackendLogin? _login;
    private bool _isReadingPaused;
    private int _partialMessageLength;

    internal SimClient(World world, Connection connection)
    {
        _world = world;
        Connection = connection;
        _signal = new Signal(connection.Reactor);
        connection.Owner = this;
    }

    internal Connection Connection { get; }

    /// <summary>True if the login has completed.</summary>
    internal bool IsLoggedIn { get; private set; }

    /// <summary>The pooler has closed the connection, or it broke, or we closed it.</summary>
    internal bool IsClosed => !Connection.IsAlive;

    /// <summary>The error before the end of the connection, or instead of a login.</summary>
    internal ErrorFields? FatalError { get; private set; }

    /// <summary>Values from ParameterStatus, by name.</summary>
    internal Dictionary<string, string> Parameters { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The protocol version that the startup packet requests.</summary>
    internal int ProtocolVersion { get; set; } = StartupCode.Protocol30;

    internal (int Version, IReadOnlyList<string> UnknownOptions) NegotiatedProtocol =>
        (_login!.ProtocolVersion, _login.UnknownOptions);

    internal int ProcessId => _login!.ProcessId;

    internal ReadOnlyMemory<byte> CancelKey => _login!.CancelKey;

    /// <summary>The received part of the next response.</summary>
    internal SimResponse PartialResponse { get; private set; } = new();

    internal int ResponseCount => _responses.Count;

    /// <summary>Every message from now on, as text, if the test sets a list.</summary>
    internal List<string>? Transcript { get; set; }

    /// <summary>True if exactly this many bytes of an incomplete message have arrived, header included.</summary>
    internal bool HasPartialMessage(int bytes) => _partialMessageLength == bytes;

    /// <summary>Received notifications.</summary>
    internal List<(int ProcessId, string Channel, string Payload)> Notifications { get; } = [];

    /// <summary>Called with each portion of input, before it is read.</summary>
    internal Action? OnInput { get; set; }

    /// <summary>Sends the startup packet, and answers the pooler's authentication requests.</summary>
    internal void LogIn(
        string user,
        string database,
        string password,
        params IEnumerable<(string Name, string Value)> parameters
    )
    {
        _login = new BackendLogin(ServerCredentials.FromPassword(user, password), version: ProtocolVersion);
        Send(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                ProtocolVersion,
                [
                    new("user", user),
                    new("database", database),
                    .. parameters.Select(item => KeyValuePair.Create(item.Name, item.Value)),
                ]
            )
        );
    }

    internal void Send(Action<IBufferWriter<byte>> write) =>
        RunOnReactor(() =>
        {
            write(Connection);
            Connection.Flush();
        });

    internal void SendBytes(ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.ToArray();
        RunOnReactor(() =>
        {
            Connection.Write(copy);
            Connection.Flush();
        });
    }

    /// <summary>Runs the world until it is idle.</summary>
    internal void RunWorld() => _world.Run();

    internal void SendQuery(string sql) => Send(output => FrontendMessages.WriteQuery(output, sql));

    /// <summary>Parse, Bind, Describe and Execute of an unnamed statement, and Sync.</summary>
    internal void SendExtended(string sql, params string[] values) =>
        Send(output =>
        {
            FrontendMessages.WriteParse(output, "", sql);
            FrontendMessages.WriteBind(output, "", "", [], [.. values.Select(Encoding.UTF8.GetBytes)], []);
            FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });

    /// <summary>Sends a query, runs the transport, and takes the response.</summary>
    internal SimResponse Execute(string sql)
    {
        SendQuery(sql);
        _world.Run();
        return ReadResponse();
    }

    internal SimResponse ExecuteExtended(string sql, params string[] values)
    {
        SendExtended(sql, values);
        _world.Run();
        return ReadResponse();
    }

    /// <summary>Dequeues the oldest response, and fails the test if there is none.</summary>
    internal SimResponse ReadResponse()
    {
        if (_responses.TryDequeue(out var response))
            return response;
        Assert.Fail(
            FatalError is { } fatalError
                ? $"instead of an answer came {fatalError}"
                : $"no answer came; connection {(IsClosed ? "closed" : "open")}"
        );
        return null!;
    }

    /// <summary>Time limit of <see cref="ReadResponseAsync"/> and <see cref="WaitForLoginAsync"/>.</summary>
    internal TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The next response, or null when the connection or our timeout ended before it. For an async method on the
    /// client's reactor.
    /// </summary>
    internal async Task<SimResponse?> ReadResponseAsync() =>
        await WaitUntilAsync(() => _responses.Count > 0) ? _responses.Dequeue() : null;

    /// <summary>Waits for the end of the login: true when it succeeded. Call it on the client's reactor.</summary>
    internal Task<bool> WaitForLoginAsync() => WaitUntilAsync(() => IsLoggedIn);

    /// <summary>Waits for the given time. Call it on the client's reactor.</summary>
    internal async Task DelayAsync(TimeSpan duration)
    {
        var isDue = false;
        Connection.Reactor.Schedule(duration, () =>
        {
            isDue = true;
            _signal.Set();
        });
        while (!isDue)
            await _signal.WaitAsync();
    }

    /// <summary>Reads nothing until <see cref="ResumeReading"/>.</summary>
    internal void PauseReading() => _isReadingPaused = true;

    internal void ResumeReading() =>
        RunOnReactor(() =>
        {
            _isReadingPaused = false;
            ReadMessages();
        });

    /// <summary>
    /// Sends Terminate and closes the connection. This is also necessary if the other side has closed its direction,
    /// because it would not learn of the end otherwise.
    /// </summary>
    internal void Terminate() =>
        RunOnReactor(() =>
        {
            if (Connection.IsClosed)
                return;
            if (Connection.IsAlive)
                FrontendMessages.WriteTerminate(Connection);
            Connection.Close();
            _signal.Set();
        });

    /// <summary>Aborts the connection without sending Terminate.</summary>
    internal void Abort() =>
        RunOnReactor(() =>
        {
            Connection.Abort();
            _signal.Set();
        });

    /// <summary>Closes the connection gracefully, but without Terminate.</summary>
    internal void Close() =>
        RunOnReactor(() =>
        {
            Connection.Close();
            _signal.Set();
        });

    public void Dispose() => _assembler.Dispose();

    void IConnectionOwner.OnActivity(Connection connection)
    {
        OnInput?.Invoke();
        if (!_isReadingPaused)
            ReadMessages();
        _signal.Set();
    }

    private async Task<bool> WaitUntilAsync(Func<bool> condition)
    {
        var isDue = false;
        var timer = Connection.Reactor.Schedule(ResponseTimeout, () =>
        {
            isDue = true;
            _signal.Set();
        });
        while (!condition() && !IsClosed && !isDue)
            await _signal.WaitAsync();
        timer.Cancel();
        return condition();
    }

    private void RunOnReactor(Action action)
    {
        if (Connection.Reactor.IsCurrent)
            action();
        else
            MemoryTransport.RunInContext(Connection.Reactor, action);
    }

    private void ReadMessages()
    {
        while (!_isReadingPaused && !Connection.IsClosed)
        {
            var result = _assembler.Next(Connection.Input, out var consumed, out var type, out var body);
            if (result == AssembleResult.Message)
                ReadResponse((BackendCode)type, body);
            Connection.Consume(consumed);
            _partialMessageLength = result == AssembleResult.NeedMore ? _partialMessageLength + consumed : 0;
            if (result == AssembleResult.NeedMore)
                return;
            Assert.Equal(AssembleResult.Message, result);
            _assembler.Reset();
        }
    }

    private void ReadResponse(BackendCode code, ReadOnlySpan<byte> body)
    {
        if (code == BackendCode.ParameterStatus)
        {
            Assert.True(ParameterStatusMessage.TryParse(body, out var status));
            Parameters[Encoding.UTF8.GetString(status.Name)] = Encoding.UTF8.GetString(status.Value);
        }

        if (code == BackendCode.ErrorResponse && ErrorFields.TryParse(body, out var error) && error!.IsFatal)
            FatalError = error;
        if (!IsLoggedIn && _login is not null)
        {
            if (_login.Failure is not null)
                return;
            if (_login.Receive((byte)code, body, Connection) == LoginStep.Done)
                IsLoggedIn = true;
            Connection.Flush();
            return;
        }

        Transcript?.Add($"{(char)code} {Encoding.Latin1.GetString(body).Replace('\0', '|')}");
        if (code == BackendCode.NotificationResponse)
        {
            Assert.True(NotificationMessage.TryParse(body, out var notification));
            Notifications.Add(
                (
                    notification.ProcessId,
                    Encoding.UTF8.GetString(notification.Channel),
                    Encoding.UTF8.GetString(notification.Payload)
                )
            );
            return;
        }

        PartialResponse.HandleMessage(code, body);
        if (!PartialResponse.IsComplete)
            return;
        _responses.Enqueue(PartialResponse);
        PartialResponse = new SimResponse();
    }
}
