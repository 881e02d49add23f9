using System.Buffers.Text;
using Dcp.Server.Config;
using Dcp.Server.QueryStats;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Times the statements of one client: for the log of slow ones (log_slow_statements), for the list of those that take
/// most time (track_statements), and for traces (otlp_traces_endpoint). On the client's reactor.
/// </summary>
internal sealed class StatementTimer
{
    private readonly ClientSession _session;
    private readonly StatementOwner _owner;
    private readonly QueryStatsTable _statsTable;
    private readonly SentStatements _sentStatements;

    /// <summary>The duration from which a call is logged as slow.</summary>
    private long _slowThresholdTicks;
    private bool _tracksStats;

    /// <summary>The share of calls that are sent as spans, from 0 to 1; null if none are.</summary>
    private double? _sampleRatio;

    private long? _clientBlockedAt;
    private long _clientBlockedTicks;
    private long _rowCount;
    private int _errorCount;
    private string? _sqlState;

    private StatementTimer(ClientSession session)
    {
        _session = session;
        _owner = new StatementOwner(session.Pool!.Database.Name, session.Pool.User.Name);
        _statsTable = session.Host.GetQueryStats(session.Reactor);
        _sentStatements = new SentStatements(session, _owner, _statsTable);
    }

    /// <summary>Creates, updates or removes a client's timer, after its login or a configuration change.</summary>
    internal static void Configure(ClientSession session)
    {
        var settings = session.Host.Settings;
        var traceConfig = session.Host.Registry.Config.Metrics is { TracesEndpoint: not null } metrics ? metrics : null;
        var timer =
            settings.SlowStatementThreshold > TimeSpan.Zero || settings.TrackStatements || traceConfig is not null
                ? session.Lease.StatementTimer ?? new StatementTimer(session)
                : null;
        timer?.Configure(settings, traceConfig);

        // Even storing the same reference makes the garbage collector visit the session.
        if (session.Lease.StatementTimer != timer)
            session.Lease.StatementTimer = timer;
    }

    private void Configure(PoolerSettings settings, MetricsConfig? traceConfig)
    {
        var threshold = settings.SlowStatementThreshold;
        _slowThresholdTicks = threshold > TimeSpan.Zero ? _session.Reactor.ToClockTicks(threshold) : long.MaxValue;
        _tracksStats = settings.TrackStatements;
        _sampleRatio = traceConfig?.TraceSampleRate;
        _sentStatements.ParsesTraceParent = traceConfig is not null;
    }

    /// <inheritdoc cref="SentStatements.Scan(ReadOnlySpan{byte}, bool)"/>
    internal void OnClientInput(ReadOnlySpan<byte> input, bool isServerIdle)
    {
        if (isServerIdle)
        {
            Reset();
            _clientBlockedAt = null;
        }

        _sentStatements.Scan(input, isServerIdle);
    }

    /// <inheritdoc cref="SentStatements.OnBytesSent"/>
    internal void OnBytesSent(int count) => _sentStatements.OnBytesSent(count);

    /// <summary>The server's input is about to be passed on, unless the client is slow to read.</summary>
    internal void OnServerInput(bool isClientBlocked)
    {
        var now = _session.Reactor.Now;
        if (isClientBlocked)
        {
            _clientBlockedAt ??= now;
        }
        else if (_clientBlockedAt is { } since)
        {
            _clientBlockedTicks += now - since;
            _clientBlockedAt = null;
        }
    }

    /// <summary>A statement has returned or changed rows.</summary>
    /// <param name="tag">The body of CommandComplete, which ends with the row count.</param>
    internal void OnCommandComplete(ReadOnlySpan<byte> tag)
    {
        if (Utf8Parser.TryParse(tag[(tag.LastIndexOf((byte)' ') + 1)..], out long rows, out _))
            _rowCount += rows;
    }

    /// <summary>A statement has failed.</summary>
    /// <param name="error">The body of ErrorResponse; empty if it is long.</param>
    internal void OnError(ReadOnlySpan<byte> error)
    {
        _errorCount++;
        if (_sampleRatio is not null)
            _sqlState ??= ErrorFields.TryParse(error, out var fields) ? fields!.SqlState : "";
    }

    /// <summary>Records answered requests. Times are in clock ticks.</summary>
    /// <param name="requestCount">The number of requests that were answered at this moment.</param>
    /// <param name="waitTicks">Time until the client had a server.</param>
    /// <param name="elapsedTicks">Time since the client had a server.</param>
    internal void OnCompleted(int requestCount, long waitTicks, long elapsedTicks)
    {
        var sendTicks = Math.Min(_clientBlockedTicks, elapsedTicks);
        CallStats stats = new()
        {
            Errors = _errorCount,
            Rows = _rowCount,
            WaitTicks = waitTicks,
            DatabaseTicks = elapsedTicks - sendTicks,
            SendTicks = sendTicks,
            MaxTicks = waitTicks + elapsedTicks,
        };
        var main = _sentStatements.Dequeue();
        for (; requestCount > 1; requestCount--)
        {
            (main, var other) = SentStatement.OrderByRole(main, _sentStatements.Dequeue());
            Record(other, default, null);
        }

        Record(main, stats, _sqlState);
        Reset();
    }

    /// <summary>
    /// The session ends before the response to its request. Ticks of the clock, as in <see cref="OnCompleted"/>.
    /// </summary>
    internal void OnAbandoned(long waitTicks, long elapsedTicks)
    {
        if (_errorCount == 0)
            OnError(default);
        OnCompleted(1, waitTicks, elapsedTicks);
    }

    private void Reset()
    {
        _clientBlockedTicks = _rowCount = _errorCount = 0;
        _sqlState = null;
    }

    private void Record(in SentStatement statement, CallStats stats, string? sqlState)
    {
        if (statement.Entry is not { } entry)
            return;
        stats.Calls = statement.IsExecution ? 1 : 0;
        if (_tracksStats)
            _statsTable.Add(entry, stats);
        if (stats.TotalTicks >= _slowThresholdTicks)
            LogSlow(entry, stats);
        if (_sampleRatio is { } sampleRatio && statement.IsExecution && IsSampled(statement.Trace, sampleRatio))
            _session.Host.Spans.Add(CreateSpan(statement, stats, sqlState));
    }

    private void LogSlow(QueryStatsEntry entry, in CallStats stats)
    {
        var total = ToTimeSpan(stats.TotalTicks);
        var (waitTime, sendTime) = (ToTimeSpan(stats.WaitTicks), ToTimeSpan(stats.SendTicks));
        _session.Host.Log.Note(
            $"{_session.LogName} slow statement: {ToMilliseconds(total)} ms ({ToMilliseconds(waitTime)} waiting for a server, "
                + $"{ToMilliseconds(total - waitTime - sendTime)} in the database, {ToMilliseconds(sendTime)} sending): {entry.Fingerprint.Text}"
        );
    }

    /// <summary>All statements of a trace are sent, or none.</summary>
    private static bool IsSampled(TraceParent trace, double sampleRatio) =>
        trace.IsSampled
        || (sampleRatio > 0 && (trace.IsPresent ? trace.SamplingValue : Random.Shared.NextDouble()) < sampleRatio);

    private StatementSpan CreateSpan(in SentStatement statement, in CallStats stats, string? sqlState)
    {
        var reactor = _session.Reactor;
        var server = _session.Lease.ActiveServer;
        return new StatementSpan(_owner, statement.Entry!.Fingerprint)
        {
            Parent = statement.Trace,
            EndedAt = reactor.Clock.GetUtcNow() - reactor.Clock.GetElapsedTime(reactor.Now),
            WaitTime = ToTimeSpan(stats.WaitTicks),
            DatabaseTime = ToTimeSpan(stats.DatabaseTicks),
            SendTime = ToTimeSpan(stats.SendTicks),
            Rows = stats.Rows,
            ErrorSqlState = sqlState,
            Host = server.Target is { IsUnix: true } unixTarget ? unixTarget.SocketPath : server.Target?.Host ?? "",
            Port = server.Target is { IsUnix: false } target ? target.Port : 0,
            DbSystemName = server.Dialect.TelemetryName,
        };
    }

    private TimeSpan ToTimeSpan(long ticks) => _session.Reactor.Elapsed(0, ticks);

    private static long ToMilliseconds(TimeSpan time) => (long)Math.Round(time.TotalMilliseconds);
}
