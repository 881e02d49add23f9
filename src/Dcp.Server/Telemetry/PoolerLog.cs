using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Telemetry;

/// <summary>
/// All log lines of the pooler, in PgBouncer's words where it has any. Nothing here is called for single messages of a
/// client, except for slow statements. No line contains a secret or a value from SQL. Any thread.
/// </summary>
/// <param name="logger">The destination of the lines.</param>
/// <param name="connections">log_connections, log_disconnections and log_pooler_errors, read at each call because a
/// reload may change them.</param>
internal sealed partial class PoolerLog(ILogger logger, Func<LogSwitches> connections)
{
    /// <summary>The event ids of the two lines that every client causes.</summary>
    internal const int LoginEventId = 1,
        CloseEventId = 2;

    /// <summary>The reasons for closed connections so far.</summary>
    internal CloseCounts CloseCounts { get; } = new();

    /// <param name="isQuiet">Log the line only with <c>verbose</c>.</param>
    internal void ClientLogin(
        string who,
        string database,
        string user,
        string tls,
        string replication,
        bool isQuiet = false
    ) => LogClientLogin(GetLevel(!isQuiet && connections().LogsConnections), who, database, user, tls, replication);

    internal void ClientError(string who, string message)
    {
        if (connections().LogsPoolerErrors)
            LogPoolerError(who, message);
    }

    /// <summary>Logs that a client has prepared a name twice.</summary>
    internal void StatementExists(string who, ReadOnlySpan<byte> name)
    {
        if (connections().LogsPoolerErrors)
            LogStatementExists(who, Encoding.UTF8.GetString(name));
    }

    internal void ServerConnected(string who, string from) =>
        LogServerConnected(GetLevel(connections().LogsConnections), who, from);

    /// <summary>Logs that no host of the database can be reached.</summary>
    /// <param name="isQuiet">Log the line only with <c>verbose</c>.</param>
    internal void DatabaseUnreachable(string name, string text, bool isQuiet = false)
    {
        Problem problem = new(ProblemKind.Database, Severity.Critical, name)
        {
            Summary = text,
            Remedy = "Start the database, or correct the entry's host and port.",
        };
        if (Problems.Add(problem))
            LogDatabaseUnreachable(isQuiet ? LogLevel.Debug : LogLevel.Warning, text);
    }

    /// <summary>Logs that a host of the database has answered.</summary>
    internal void DatabaseReachable(string name, bool isQuiet)
    {
        if (Problems.Resolve(ProblemKind.Database, name))
            LogDatabaseReachable(GetLevel(!isQuiet), name);
    }

    /// <summary>Watches a task that no code awaits. If it fails, which is a bug in dcp, the error is logged.</summary>
    internal async Task WatchAsync(Task work, string who)
    {
        try
        {
            await work;
        }
        catch (Exception exception)
        {
            InternalError(exception, who);
        }
    }

    /// <summary>The setting <c>verbose</c> is on.</summary>
    internal bool IsVerbose => logger.IsEnabled(LogLevel.Debug);

    /// <summary>With <c>verbose</c>, the log also has the lines that the settings leave out.</summary>
    private static LogLevel GetLevel(bool isOn) => isOn ? LogLevel.Information : LogLevel.Debug;

    [LoggerMessage(
        EventId = LoginEventId,
        Message = "{Who} login attempt: db={Database} user={User} tls={Tls} replication={Replication}"
    )]
    private partial void LogClientLogin(
        LogLevel level,
        string who,
        string database,
        string user,
        string tls,
        string replication
    );

    [LoggerMessage(EventId = CloseEventId, Message = "{Who} closing because: {Reason} (age={Seconds}s)")]
    private partial void LogClosed(LogLevel level, string who, string reason, long seconds);

    [LoggerMessage(EventId = 3, Level = LogLevel.Warning, Message = "{Who} pooler error: {Reason}")]
    private partial void LogPoolerError(string who, string reason);

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "{Who} prepared statement '{Name}' was already prepared"
    )]
    private partial void LogStatementExists(string who, string name);

    [LoggerMessage(EventId = 4, Message = "{Who} new connection to server (from {From})")]
    private partial void LogServerConnected(LogLevel level, string who, string from);

    /// <summary>Logs the start of a connection attempt, which may take up to server_connect_timeout.</summary>
    [LoggerMessage(EventId = 65, Level = LogLevel.Debug, Message = "{Who} connecting to {Address}")]
    internal partial void ServerConnecting(string who, EndPoint address);

    [LoggerMessage(EventId = 66, Level = LogLevel.Debug, Message = "{Who} logged in after {Milliseconds} ms")]
    internal partial void ClientLoggedIn(string who, long milliseconds);

    [LoggerMessage(EventId = 5, Level = LogLevel.Warning, Message = "{Who} server login failed: {Reason}")]
    internal partial void ServerLoginFailed(string who, string reason);

    [LoggerMessage(EventId = 61, Level = LogLevel.Warning, Message = "{Who} notice from the database at login: {Text}")]
    internal partial void ServerNotice(string who, string text);

    [LoggerMessage(EventId = 13, Level = LogLevel.Warning, Message = "{Who} login failed: {Reason}")]
    internal partial void LoginFailed(string who, string reason);

    [LoggerMessage(EventId = 14, Level = LogLevel.Information, Message = "{Who} no such user: {User}")]
    internal partial void NoSuchUser(string who, string user);

    [LoggerMessage(EventId = 15, Level = LogLevel.Error, Message = "{Who} {Text}")]
    internal partial void ClientProblem(string who, string text);

    [LoggerMessage(EventId = 6, Level = LogLevel.Warning, Message = "{Who} {Query} failed: {Reason}")]
    internal partial void LoginQueryFailed(string who, string query, string reason);

    [LoggerMessage(
        EventId = 140,
        Level = LogLevel.Warning,
        Message = "{Who} the database rejected dcp's session state query ({Reason}), so affected clients stay "
            + "pinned. With transaction_state = ignore, dcp does not send this query."
    )]
    internal partial void StateProbeFailed(string who, string reason);

    [LoggerMessage(EventId = 7, Level = LogLevel.Information, Message = "listening on {Address}")]
    internal partial void Listening(string address);

    [LoggerMessage(
        EventId = 8,
        Level = LogLevel.Information,
        Message = "process up: {Version}, transport: {Transport}, event loops: {Reactors}, pid {Pid}"
    )]
    internal partial void ProcessUp(string version, string transport, int reactors, int pid);

    [LoggerMessage(EventId = 9, Level = LogLevel.Information, Message = "{Text}")]
    internal partial void Note(string text);

    [LoggerMessage(EventId = 10, Level = LogLevel.Warning, Message = "{Text}")]
    internal partial void Warn(string text);

    [LoggerMessage(EventId = 11, Level = LogLevel.Error, Message = "{Text}")]
    internal partial void Error(string text);

    [LoggerMessage(EventId = 16, Level = LogLevel.Warning, Message = "{Who} taking connection from reserve_pool")]
    internal partial void TakingReserve(string who);

    [LoggerMessage(EventId = 17, Level = LogLevel.Information, Message = "cleaning up idle pool: {Pool}")]
    internal partial void RetiringPool(string pool);

    [LoggerMessage(
        EventId = 19,
        Level = LogLevel.Information,
        Message = "{Pool} pool size {Before} -> {Size} ({Phase}, {Rate:0.0} xacts/s, elasticity "
            + "{Elasticity:0.00}) {Signals}"
    )]
    internal partial void PoolSized(
        string pool,
        int before,
        int size,
        string phase,
        double rate,
        double elasticity,
        string signals
    );

    [LoggerMessage(EventId = 18, Level = LogLevel.Information, Message = "registered new auto-database: {Database}")]
    internal partial void AutoDatabaseAdded(string database);

    [LoggerMessage(
        EventId = 40,
        Level = LogLevel.Warning,
        Message = "server {Who} is UP, reason: {Code} {Info}, check duration: {Took}ms. {Active} active and "
            + "{Backup} backup servers online. {Connections} connections"
    )]
    internal partial void TargetUp(
        string who,
        string code,
        string info,
        long took,
        int active,
        int backup,
        int connections
    );

    [LoggerMessage(
        EventId = 41,
        Level = LogLevel.Warning,
        Message = "server {Who} is DOWN, reason: {Code} {Info}, check duration: {Took}ms. {Active} active "
            + "and {Backup} backup servers left. {Connections} connections"
    )]
    internal partial void TargetDown(
        string who,
        string code,
        string info,
        long took,
        int active,
        int backup,
        int connections
    );

    [LoggerMessage(EventId = 42, Level = LogLevel.Error, Message = "{Who} has no server available!")]
    internal partial void NoTarget(string who);

    [LoggerMessage(EventId = 63, Message = "{Problem}")]
    private partial void LogDatabaseUnreachable(LogLevel level, string problem);

    [LoggerMessage(EventId = 64, Message = "database \"{Name}\" is reachable again")]
    private partial void LogDatabaseReachable(LogLevel level, string name);

    [LoggerMessage(EventId = 43, Level = LogLevel.Warning, Message = "server {Who} is {State} (agent check)")]
    internal partial void TargetChangedByAgent(string who, string state);

    [LoggerMessage(
        EventId = 45,
        Level = LogLevel.Warning,
        Message = "server {Who} is {State} by its own report: {Reason}. {Connections} connections"
    )]
    internal partial void TargetLeaving(string who, string state, string reason, int connections);

    [LoggerMessage(EventId = 46, Level = LogLevel.Information, Message = "{Who} has joined the cluster's node list")]
    internal partial void NodeJoined(string who);

    [LoggerMessage(
        EventId = 47,
        Level = LogLevel.Warning,
        Message = "{Who} has left the cluster's node list. {Connections} connections"
    )]
    internal partial void NodeLeft(string who, int connections);

    [LoggerMessage(
        EventId = 48,
        Level = LogLevel.Warning,
        Message = "could not list the nodes of {Database}, using the last known list: {Problem}"
    )]
    internal partial void NodeListUnknown(string database, string problem);

    [LoggerMessage(
        EventId = 49,
        Level = LogLevel.Information,
        Message = "{Database} appears to be CockroachDB: set flavor=cockroachdb so that dcp also checks "
            + "node readiness"
    )]
    internal partial void CockroachDetected(string database);

#pragma warning disable SYSLIB1015 // The reason is for the JSON form: the text is HAProxy's own.
    [LoggerMessage(
        EventId = 44,
        Level = LogLevel.Information,
        Message = "{Client} [{Accepted}] {Frontend} {Server} {Waited}/{Connected}/{Total} {Sent} {End} "
            + "{Counts} {Queue}/0"
    )]
    internal partial void ProxySessionEnded(
        string client,
        string accepted,
        string frontend,
        string server,
        long waited,
        long connected,
        long total,
        long sent,
        string end,
        string counts,
        int queue,
        string reason
    );
#pragma warning restore SYSLIB1015

    [LoggerMessage(EventId = 12, Level = LogLevel.Error, Message = "{Who} closed because of an internal error")]
    internal partial void InternalError(Exception exception, string who);

    [LoggerMessage(
        EventId = 62,
        Level = LogLevel.Information,
        Message = "{Client} could not be moved off a server connection that is due to close: {Reason}"
    )]
    internal partial void SessionMigrationFailed(string client, string reason);
}

/// <summary>The settings log_connections, log_disconnections and log_pooler_errors.</summary>
internal readonly record struct LogSwitches(bool LogsConnections, bool LogsDisconnections, bool LogsPoolerErrors);
