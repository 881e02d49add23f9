using System.Buffers.Text;
using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Times the statements of one client: for the log of slow ones (log_slow_statements), for the list of those that take
/// most time (track_statements), and for traces (otlp_traces_endpoint). On the client's reactor.
/// </summary>
internal sealed class StatementWatch
{
    private readonly ClientSession _session;
    private readonly StatementOwner _owner;
    private readonly StatementCosts _costs;
    private readonly SentStatements _sent;

    /// <summary>The time from which a call is logged, in ticks of the clock.</summary>
    private long _slow;
    private bool _isListed;

    /// <summary>The share of calls that are sent as spans, from 0 to 1; null if none are.</summary>
    private double? _traced;

    private long? _blockedAt;
    private long _blocked;
    private long _rows;
    private int _errors;
    private string? _sqlState;

    private StatementWatch(ClientSession session)
    {
        _session = session;
        _owner = new StatementOwner(session.Pool!.Database.Name, session.Pool.User.Name);
        _costs = session.Host.CostsOn(session.Reactor);
        _sent = new SentStatements(session, _owner, _costs);
    }

    /// <summary>The client has logged in, or a setting may have changed.</summary>
    internal static void Apply(ClientSession session)
    {
        var settings = session.Host.Settings;
        var traces = session.Host.Catalog.Config.Metrics is { TracesEndpoint: not null } metrics ? metrics : null;
        var watch =
            settings.LogSlowStatements > TimeSpan.Zero || settings.TrackStatements || traces is not null
                ? session.Lease.Watch ?? new StatementWatch(session)
                : null;
        watch?.Apply(settings, traces);
        session.Lease.Watch = session.ToClient.Watch = watch;
    }

    private void Apply(PoolerSettings settings, MetricsConfig? traces)
    {
        var slow = settings.LogSlowStatements;
        _slow = slow > TimeSpan.Zero ? _session.Reactor.ToTicks(slow) : long.MaxValue;
        _isListed = settings.TrackStatements;
        _traced = traces?.TracesShare;
        _sent.ReadsTraces = traces is not null;
    }

    /// <inheritdoc cref="SentStatements.Look(ReadOnlySpan{byte}, bool)"/>
    internal void Look(ReadOnlySpan<byte> input, bool isQuiet)
    {
        if (isQuiet)
        {
            Forget();
            _blockedAt = null;
        }

        _sent.Look(input, isQuiet);
    }

    /// <inheritdoc cref="SentStatements.Took"/>
    internal void Took(int count) => _sent.Took(count);

    /// <summary>The server's input is about to be passed on, unless the client is slow to read.</summary>
    internal void Follow(bool isBlocked)
    {
        var now = _session.Reactor.Now;
        if (isBlocked)
        {
            _blockedAt ??= now;
        }
        else if (_blockedAt is { } since)
        {
            _blocked += now - since;
            _blockedAt = null;
        }
    }

    /// <summary>A statement has returned or changed rows.</summary>
    /// <param name="tag">The body of CommandComplete, which ends with their number.</param>
    internal void Returned(ReadOnlySpan<byte> tag)
    {
        if (Utf8Parser.TryParse(tag[(tag.LastIndexOf((byte)' ') + 1)..], out long rows, out _))
            _rows += rows;
    }

    /// <summary>A statement has failed.</summary>
    /// <param name="error">The body of ErrorResponse; empty if it is long.</param>
    internal void Failed(ReadOnlySpan<byte> error)
    {
        _errors++;
        if (_traced is not null)
            _sqlState ??= ErrorFields.TryParse(error, out var fields) ? fields!.SqlState : "";
    }

    /// <summary>Requests are answered. Ticks of the clock.</summary>
    /// <param name="requests">The number of requests that were answered at this moment.</param>
    /// <param name="waited">Time until the client had a server.</param>
    /// <param name="took">Time from then on.</param>
    internal void Answered(int requests, long waited, long took)
    {
        var sending = Math.Min(_blocked, took);
        StatementFigures figures = new()
        {
            Errors = _errors,
            Rows = _rows,
            Waited = waited,
            InDatabase = took - sending,
            Sending = sending,
            Longest = waited + took,
        };
        var main = _sent.Answered();
        for (; requests > 1; requests--)
        {
            (main, var other) = SentStatement.Sort(main, _sent.Answered());
            Record(other, default, null);
        }

        Record(main, figures, _sqlState);
        Forget();
    }

    /// <summary>
    /// The session ends before the answer to its request. Ticks of the clock, as in <see cref="Answered"/>.
    /// </summary>
    internal void Abandoned(long waited, long took)
    {
        if (_errors == 0)
            Failed(default);
        Answered(1, waited, took);
    }

    private void Forget()
    {
        _blocked = _rows = _errors = 0;
        _sqlState = null;
    }

    private void Record(in SentStatement sent, StatementFigures figures, string? error)
    {
        if (sent.Cost is not { } cost)
            return;
        figures.Calls = sent.IsCall ? 1 : 0;
        if (_isListed)
            _costs.Add(cost, figures);
        if (figures.Total >= _slow)
            Log(cost, figures);
        if (_traced is { } share && sent.IsCall && IsTraced(sent.Trace, share))
            _session.Host.Spans.Add(SpanOf(sent, figures, error));
    }

    private void Log(StatementCost cost, in StatementFigures figures)
    {
        var (total, waiting, sending) = (Time(figures.Total), Time(figures.Waited), Time(figures.Sending));
        _session.Host.Log.Note(
            $"{_session.LogName} slow statement: {Text(total)} ms ({Text(waiting)} waiting for a server, "
                + $"{Text(total - waiting - sending)} in the database, {Text(sending)} sending): {cost.Shape.Text}"
        );
    }

    /// <summary>All statements of a trace are sent, or none.</summary>
    private static bool IsTraced(TraceParent trace, double share) =>
        trace.IsSampled || (share > 0 && (trace.IsKnown ? trace.Share : Random.Shared.NextDouble()) < share);

    private StatementSpan SpanOf(in SentStatement sent, in StatementFigures figures, string? error)
    {
        var reactor = _session.Reactor;
        var server = _session.Lease.Server!;
        return new StatementSpan(_owner, sent.Cost!.Shape)
        {
            Parent = sent.Trace,
            End = reactor.Clock.GetUtcNow() - reactor.Clock.GetElapsedTime(reactor.Now),
            Waited = Time(figures.Waited),
            InDatabase = Time(figures.InDatabase),
            Sending = Time(figures.Sending),
            Rows = figures.Rows,
            Error = error,
            Host = server.Target is { IsUnix: true } socket ? socket.SocketPath : server.Target?.Host ?? "",
            Port = server.Target is { IsUnix: false } target ? target.Port : 0,
            SystemName = server.Dialect.TelemetryName,
        };
    }

    private TimeSpan Time(long ticks) => _session.Reactor.Elapsed(0, ticks);

    private static long Text(TimeSpan time) => (long)Math.Round(time.TotalMilliseconds);
}
