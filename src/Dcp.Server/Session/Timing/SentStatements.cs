using System.Buffers.Binary;
using Dcp.Server.PreparedStatements;
using Dcp.Server.QueryStats;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The statements of the requests that a client has sent and its server has not answered. It looks at each message of
/// the client's input once, before the relay sends it on: at its header, and at a text that is new. A prepared
/// statement is known by its name. On the client's reactor.
/// </summary>
internal sealed class SentStatements(ClientSession session, StatementOwner owner, QueryStatsTable table)
{
    /// <summary>Requests of a longer pipeline count as unknown statements.</summary>
    private const int MaxPending = 200;

    /// <summary>The beginning of the next message is unknown until the server has answered everything.</summary>
    private const long UnknownOffset = long.MinValue / 2;

    private readonly Queue<SentStatement> _pendingStatements = new(1);
    private SentStatement _current;

    /// <summary>Bytes of the input before the next message to look at.</summary>
    private long _nextOffset = UnknownOffset;

    /// <summary>
    /// The unnamed statement. Only its trace comment belongs to the current call, because a named one is prepared once
    /// for many calls.
    /// </summary>
    private (QueryStatsEntry? Entry, TraceParent Trace) _unnamed;

    /// <summary>The statement that ran last, whose rows the client may still fetch.</summary>
    private QueryStatsEntry? _lastExecuted;

    /// <summary>The last named Parse, which the relay may not have seen yet.</summary>
    private (byte[] Name, QueryStatsEntry? Entry) _lastParsed = ([], null);

    /// <summary>The statements of a client whose names are not tracked; null before the first.</summary>
    private FingerprintsByName? _untrackedFingerprints;

    /// <summary>Tracing is on, so SQL comments are searched for a traceparent.</summary>
    internal bool ParsesTraceParent { get; set; }

    /// <summary>Looks at the client's input, which is about to be sent.</summary>
    /// <param name="isServerIdle">The server has no pending replies.</param>
    internal void Scan(ReadOnlySpan<byte> input, bool isServerIdle)
    {
        if (isServerIdle)
        {
            _pendingStatements.Clear();
            _current = default;
            // The rest of a message must not be taken for another one, because it may contain values.
            _nextOffset = session.ToServer.IsBetweenMessages ? 0 : UnknownOffset;
        }

        while (_nextOffset >= 0 && input.Length - _nextOffset >= MessageScanner.HeaderSize)
        {
            var message = input[(int)_nextOffset..];
            var length = BinaryPrimitives.ReadInt32BigEndian(message[1..]) + 1L;
            var end = (int)Math.Clamp(length, MessageScanner.HeaderSize, message.Length);
            var type = (FrontendCode)message[0];
            var body = message[MessageScanner.HeaderSize..end];
            if (length > message.Length && !CanIdentify(type, body, length))
                return;
            Scan(type, body);
            _nextOffset =
                length < MessageScanner.HeaderSize || _pendingStatements.Count > MaxPending
                    ? UnknownOffset
                    : _nextOffset + length;
        }
    }

    /// <summary>Records the number of input bytes that were sent.</summary>
    internal void OnBytesSent(int count) => _nextOffset -= count;

    /// <summary>The statement of the oldest request, which is answered now.</summary>
    internal SentStatement Dequeue()
    {
        if (_pendingStatements.TryDequeue(out var statement))
            return statement;
        statement.RecordExecution(table, table.GetOrAdd(owner, StoredFingerprint.Unknown));
        return statement;
    }

    /// <summary>
    /// Enough of the message has arrived to identify its statement. If not, the relay also waits for the rest.
    /// </summary>
    private static bool CanIdentify(FrontendCode type, ReadOnlySpan<byte> body, long length) =>
        type == FrontendCode.Bind
            ? StatementHeader.TryRead(type, body, out _)
            : length > StatementHeader.MaxLength || !StatementHeader.NeedsBody((byte)type);

    private void Scan(FrontendCode type, ReadOnlySpan<byte> body)
    {
        switch (type)
        {
            case FrontendCode.Query:
                RecordExecution(table.GetOrAdd(owner, body), ParseTrace(body));
                EndRequest();
                break;
            case FrontendCode.Parse when StatementHeader.TryRead(type, body, out var header):
                var sql = body[header.NameEnd..];
                var entry = table.GetOrAdd(owner, sql);
                _current.RecordAuxiliary(entry);
                if (header.Name.IsEmpty)
                    _unnamed = (entry, ParseTrace(sql));
                else
                    RememberNamed(header.Name, entry);
                break;
            case FrontendCode.Bind when StatementHeader.TryRead(type, body, out var header):
                var (found, trace) = header.Name.IsEmpty ? _unnamed : (FindNamed(header.Name), default);
                RecordExecution(found ?? table.GetOrAdd(owner, StoredFingerprint.Unknown), trace);
                break;
            case FrontendCode.Execute:
                _current.RecordAuxiliary(_lastExecuted);
                break;
            case FrontendCode.Sync or FrontendCode.FunctionCall:
                EndRequest();
                break;
        }
    }

    private TraceParent ParseTrace(ReadOnlySpan<byte> sql) => ParsesTraceParent ? TraceParent.Parse(sql) : default;

    private void RecordExecution(QueryStatsEntry entry, TraceParent trace)
    {
        _lastExecuted = entry;
        _current.RecordExecution(table, entry, trace);
    }

    private void EndRequest()
    {
        _pendingStatements.Enqueue(_current);
        _current = default;
    }

    private void RememberNamed(ReadOnlySpan<byte> name, QueryStatsEntry entry)
    {
        if (session.TrackedStatements is not null)
            _lastParsed = (StatementName.Truncate(name).ToArray(), entry);
        else
            (_untrackedFingerprints ??= new FingerprintsByName()).Set(name, entry.Fingerprint);
    }

    private QueryStatsEntry? FindNamed(ReadOnlySpan<byte> name)
    {
        if (StatementName.Truncate(name).SequenceEqual(_lastParsed.Name))
            return _lastParsed.Entry;
        if (session.TrackedStatements is { } tracked)
            return tracked.ClientStatements.Find(name) is { } clientStatement
                ? table.GetOrAdd(owner, clientStatement.Statement.Fingerprint)
                : null;
        return _untrackedFingerprints?.Find(name) is { } fingerprint ? table.GetOrAdd(owner, fingerprint) : null;
    }
}
