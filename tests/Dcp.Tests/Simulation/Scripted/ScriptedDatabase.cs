using System.Net;
using Dcp.Net;
using Dcp.Server.Sql;
using Dcp.Simulation;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>
/// A scripted PostgreSQL, on the test reactor of a memory transport. For a pooler it behaves like a real one, and a
/// test can make it slow, let it refuse connections, hang or die. <see cref="ScriptedStatement"/> describes its SQL.
/// Use it only on the thread that drives the transport.
/// </summary>
internal sealed class ScriptedDatabase
{
    private readonly MemoryTransport _transport;
    private readonly EndPoint _endPoint;
    private readonly List<ScriptedBackend> _backends = [];
    private readonly List<Task> _tasks = [];
    private Listener? _listener;
    private int _lastProcessId = 1000;

    internal ScriptedDatabase(MemoryTransport transport, EndPoint endPoint)
    {
        _transport = transport;
        _endPoint = endPoint;
        Start();
    }

    internal LoginMethod AuthMethod { get; set; } = LoginMethod.Trust;

    /// <summary>Secrets as pg_authid has them; a user that is not listed exists and has none.</summary>
    internal Dictionary<string, string> Secrets { get; } = [];

    internal FrontendLoginOptions LoginOptions { get; } = new() { Iterations = 16 };

    /// <summary>
    /// Clients send their own name (<c>begin NAME</c>), and no other client may use their transaction.
    /// </summary>
    internal bool ChecksTransactionOwners { get; set; } = true;

    /// <summary>The databases that exist, or null to accept any name.</summary>
    internal string[]? Databases { get; set; }

    internal Dictionary<string, string> Defaults { get; } = ScriptedParameters.CreateDefaults();

    /// <summary>Parameters that it reports at a login, in addition to its settings.</summary>
    internal List<(string Name, string Value)> ExtraParameters { get; } = [];

    /// <summary>The catalog's information about functions that may change a session.</summary>
    internal ScriptedSchema Schema { get; } = new();

    /// <summary>Bytes of a cancel key.</summary>
    internal int CancelKeyLength { get; set; } = 4;

    internal LoginBehaviour LoginBehaviour { get; set; }

    /// <summary>Sessions see a proxy's port instead of the pooler's.</summary>
    internal bool IsBehindProxy { get; set; }

    /// <summary>Makes the address a proxy's: returns the database that gets a new connection.</summary>
    internal Func<ScriptedDatabase>? Route { get; set; }

    /// <summary>New connections get no response at all, not even to a request for encryption.</summary>
    internal bool IgnoresNewConnections { get; set; }

    /// <summary>The error for every login.</summary>
    internal ErrorFields? LoginError { get; set; }

    /// <summary>
    /// The database drains: a request outside of a transaction gets this error and the end of the connection, and is
    /// not executed. Sessions end at their next request, not by themselves.
    /// </summary>
    internal ErrorFields? DrainError { get; set; }

    /// <summary>Statements that contain this text are never answered. Null disables this.</summary>
    internal string? HangOnText { get; set; }

    /// <summary>Returns the SQLSTATE with which a statement fails, or null to run it.</summary>
    internal Func<string, string?>? GetError { get; set; }

    /// <summary>
    /// Returns the fault that a text meets, or null. It is asked for each Query, Parse and Execute, and for each login
    /// with <see cref="ScriptedFault.LoginText"/>.
    /// </summary>
    internal Func<string, ScriptedFault?>? GetFault { get; set; }

    /// <summary>The number of sessions above which a login is refused after its password.</summary>
    internal int ConnectionLimit { get; set; } = int.MaxValue;

    /// <summary>Time between the startup packet and the response.</summary>
    internal TimeSpan LoginDelay { get; set; }

    /// <summary>Called for each new backend, after <see cref="LoginDelay"/>.</summary>
    internal Action<ScriptedBackend>? OnLogin { get; set; }

    /// <summary>Time between a cancel request and its effect.</summary>
    internal TimeSpan CancelDelay { get; set; }

    /// <summary>Time between a cancel's effect and the close of its connection.</summary>
    internal TimeSpan CancelCloseDelay { get; set; }

    /// <summary>Number of attempts for each name that has conflicts.</summary>
    internal Dictionary<string, int> AttemptCounts { get; } = [];

    /// <summary>The number of upcoming commits that fail with 40001.</summary>
    internal int FailingCommits { get; set; }

    internal bool ConsumeCommitFailure() => FailingCommits > 0 && FailingCommits-- > 0;

    /// <summary>
    /// The bytes that further results may have together. A corrupted request can ask for millions of rows, which would
    /// look like an endless loop.
    /// </summary>
    internal long ResultBytesLeft { get; set; } = long.MaxValue;

    internal bool TrySpendResultBytes(long count)
    {
        if (count > ResultBytesLeft)
            return false;
        ResultBytesLeft -= count;
        return true;
    }

    /// <summary>The row that auth_query returns for a user; null: there is no such user.</summary>
    internal string[]? GetSecretRow(ScriptedStatement statement)
    {
        var user = statement.Argument(statement.Arguments.Length - 1);
        if (!Secrets.TryGetValue(user, out var secret))
            return null;
        return statement.Columns.Length == 2 ? [user, secret] : [secret];
    }

    /// <summary>A statement keeps running after its connection is closed, as on PostgreSQL by default.</summary>
    internal bool IgnoresDisconnects { get; set; }

    /// <summary>Received data is not read.</summary>
    internal bool IsStalled { get; private set; }

    /// <summary>Open sessions that have sent a startup packet, oldest first.</summary>
    internal IReadOnlyList<ScriptedBackend> Backends => _backends;

    /// <summary>The highest number of concurrent sessions so far.</summary>
    internal int PeakSessions { get; private set; }

    /// <summary>Startup packets so far.</summary>
    internal int LoginCount { get; private set; }

    /// <summary>Parse messages so far.</summary>
    internal int ParseCount { get; set; }

    /// <summary>Cancel requests so far.</summary>
    internal int CancelCount { get; private set; }

    /// <summary>Process ID and key of the last cancel request, in hexadecimal.</summary>
    internal (int ProcessId, string Key) LastCancel { get; private set; }

    /// <summary>Every statement that was begun, as <c>PID TEXT</c>.</summary>
    internal List<string> ExecutedStatements { get; } = [];

    /// <summary>Every text that came in a query message.</summary>
    internal List<string> Queries { get; } = [];

    /// <summary>The tokens of each <c>select write</c> that has succeeded.</summary>
    internal List<string> Writes { get; } = [];

    /// <summary>Every committed notification, in the order in which sessions receive them.</summary>
    internal List<ScriptedNotification> Notifications { get; } = [];

    /// <summary>Delay until a listening session receives a notification; null for none.</summary>
    internal Func<TimeSpan>? NotificationDelay { get; set; }

    /// <summary>The change check follows writes, and has a <see cref="ScriptedSchema.ChangeCheckCount"/>.</summary>
    internal void RecordExecuted(int processId, string sql)
    {
        if (sql != ChangeCounters.Sql)
            ExecutedStatements.Add($"{processId} {sql}");
    }

    /// <summary>The executed statements that begin with the given verb, without their process ids.</summary>
    internal IEnumerable<string> GetExecuted(string verb) =>
        ExecutedStatements
            .Select(line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..])
            .Where(text => text.StartsWith(verb, StringComparison.Ordinal));

    /// <summary>Acts as CockroachDB from the next login on.</summary>
    internal void BecomeCockroach()
    {
        foreach (var (name, value) in ScriptedParameters.CockroachDefaults)
            Defaults[name] = value;
    }

    /// <summary>Listens again.</summary>
    internal void Start()
    {
        _listener = _transport.ListenOnTestReactor(_endPoint, connection =>
            _tasks.Add(new ScriptedBackend(Route?.Invoke() ?? this, connection).RunAsync())
        );
        IsListening = true;
    }

    internal bool IsListening { get; private set; }

    /// <summary>
    /// Refuses new connections, and ends existing ones with <paramref name="shutdownError"/> (null aborts them).
    /// </summary>
    internal void Stop(ErrorFields? shutdownError = null)
    {
        StopListening();
        foreach (var backend in _backends.ToArray())
            backend.Kill(shutdownError);
    }

    /// <summary>Refuses new connections; existing ones continue.</summary>
    internal void StopListening()
    {
        _tasks.Add(_listener!.UnbindAsync().AsTask());
        IsListening = false;
    }

    internal void SetStalled(bool isStalled)
    {
        IsStalled = isStalled;
        foreach (var backend in _backends.ToArray())
            backend.Wake();
    }

    /// <summary>Rethrows any exception of the scripted backends.</summary>
    internal void ThrowIfFaulted()
    {
        foreach (var task in _tasks)
        {
            if (task.Exception is { } exception)
                throw exception;
        }
    }

    internal int OnBackendStarted(ScriptedBackend backend)
    {
        _backends.Add(backend);
        LoginCount++;
        PeakSessions = Math.Max(PeakSessions, _backends.Count);
        return ++_lastProcessId;
    }

    internal void OnBackendEnded(ScriptedBackend backend) => _backends.Remove(backend);

    /// <summary>
    /// Cancels the session's running statement if the key matches, as the postmaster does.
    /// </summary>
    internal void Cancel(int processId, ReadOnlySpan<byte> key)
    {
        LastCancel = (processId, Convert.ToHexString(key));
        foreach (var backend in _backends)
        {
            if (backend.ProcessId == processId && key.SequenceEqual(backend.CancelKey))
                backend.Cancel();
        }
    }

    internal void Notify(ScriptedBackend sender, string channel, string payload)
    {
        ScriptedNotification notification = new(sender.DatabaseName, sender.ProcessId, channel, payload);
        Notifications.Add(notification);
        foreach (var backend in _backends.ToArray())
        {
            if (backend.DatabaseName != notification.Database)
                continue;
            backend.Notify(notification);
            if (NotificationDelay?.Invoke() is { Ticks: > 0 } delay)
                _transport.TestReactor.Schedule(delay, backend.FlushNotifications);
            else
                _transport.TestReactor.Post(backend.FlushNotifications);
        }
    }

    internal void RecordCancel() => CancelCount++;
}
