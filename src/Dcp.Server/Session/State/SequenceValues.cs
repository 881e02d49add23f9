using System.Buffers;
using System.Globalization;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's results of currval and lastval, which cannot be restored on another server. dcp reads them from the
/// server of the client's write, and puts them into the query that asks for them. It reads them at the end of the
/// lease if the <see cref="SequenceReadPredictor"/> expects that query. Created per client on first use.
/// </summary>
internal sealed class SequenceValues(ClientSession session)
{
    /// <summary>A client that never asks for a value stops paying for them after this many writes.</summary>
    private const int MaxUnusedFetches = 8;

    /// <summary>The values by <see cref="SequenceCall.Text"/>.</summary>
    private readonly Dictionary<string, long> _values = [];

    /// <summary>The client's settings when the values were read.</summary>
    private ParameterValues _overrides = ParameterValues.Empty;

    /// <summary>A write may have changed the values since.</summary>
    private bool _areStale;
    private string[] _expectedCalls = [];
    private int _leaseKey;
    private int _writeKey;
    private int _previousWriteKey;
    private int _fetchCount;
    private bool _hasCalled;

    /// <summary>The last write has advanced no sequence.</summary>
    private bool _isCarriedOver;

    /// <summary>The body of a Parse to bind instead of the client's next statement; null if there is none.</summary>
    private byte[]? _substitute;

    /// <summary>The position of that Bind in the client's stream. After an error, it may be skipped.</summary>
    private long _substitutePosition;

    internal bool HasAny => _values.Count > 0 && !_areStale;

    /// <summary>The lease has written, and a call is expected after it.</summary>
    internal bool IsFetchDue => _expectedCalls.Length > 0 && _areStale;

    /// <summary>
    /// The text only reads, so it changes neither the values nor the meaning of a name. No call is in stored code.
    /// </summary>
    internal static bool CanSupply(in SqlAnalysis analysis) =>
        !analysis.HasAny(SqlTraits.UsesSequence)
        && (analysis.IndirectEffects & StateEffects.ReadsCurrval) == 0
        && (
            analysis.HasAny(SqlTraits.Query)
            || (
                analysis.AllEffects == StateEffects.ReadsCurrval
                && !analysis.HasAny(SqlTraits.CommitsByItself)
                && Array.TrueForAll(analysis.Details?.Steps ?? [], step => step.Kind is StepKind.Begin or StepKind.End)
            )
        );

    /// <summary>Records the first text of a lease that may write. True if a call is expected after it.</summary>
    internal bool BeginLease(SequenceReadPredictor predictor, ReadOnlySpan<byte> sql)
    {
        _leaseKey = SequenceReadPredictor.GetWriteKey(sql);
        _expectedCalls = _hasCalled || _fetchCount < MaxUnusedFetches ? predictor.Predict(_leaseKey) : [];
        return _expectedCalls.Length > 0;
    }

    /// <summary>Records the first write of a lease.</summary>
    internal void OnWrite() => (_previousWriteKey, _writeKey, _areStale) = (_writeKey, _leaseKey, true);

    internal void EndLease()
    {
        if (_areStale)
            Clear();
        (_expectedCalls, _leaseKey, _substitute) = ([], 0, null);
    }

    internal void Clear()
    {
        _values.Clear();
        _areStale = false;
    }

    /// <summary>Records the calls of a query in a later transaction than the client's last write.</summary>
    internal void OnCalls(List<SequenceCall> calls)
    {
        foreach (var (_, _, text) in calls)
        {
            if (text is null)
                continue;
            var predictor = session.Pool!.SequenceReadPredictor ??= new SequenceReadPredictor();
            predictor.RecordCall(_writeKey, text);

            // The last write has left no value, so it may come from the one before: an INSERT before an UPDATE.
            if (!_values.ContainsKey(text) || _isCarriedOver)
                predictor.RecordCall(_previousWriteKey, text);
            _hasCalled = true;
        }
    }

    /// <summary>Reads the expected values at the end of a lease, from a server that has no other client's.</summary>
    internal async Task FetchExpectedAsync(ServerConnection server)
    {
        var calls = _expectedCalls;
        foreach (var call in _values.Keys.Where(call => !calls.Contains(call) || !HasSameNames(_overrides)).ToList())
            _values.Remove(call);

        (_expectedCalls, _areStale, _isCarriedOver) = ([], false, !await FetchAsync(server, calls));
        _fetchCount++;
        if (_isCarriedOver)
            session.Pool!.SequenceReadPredictor!.RecordNoValue(_writeKey);
    }

    /// <summary>Reads these values from the server of the client's last write. False if it has none.</summary>
    internal async Task<bool> FetchAsync(ServerConnection server, IEnumerable<string> calls)
    {
        if (!HasSameNames(_overrides))
            _values.Clear();
        _overrides = session.Overrides;
        var hasFound = false;
        foreach (var call in calls)
        {
            var result = server.CanRunQuery ? await ServerQuery.QueryAsync(server, $"SELECT pg_catalog.{call}") : null;
            if (long.TryParse(result?.FirstValue, CultureInfo.InvariantCulture, out var value))
                (_values[call], hasFound) = (value, true);
            else if (result?.Error?.SqlState != SqlState.ObjectNotInPrerequisiteState)
                _values.Remove(call);
        }

        return hasFound;
    }

    /// <summary>The client has this role and search_path, so it means the same sequences, and may read them.</summary>
    internal bool HasSameNames(ParameterValues overrides) =>
        session is { StateTracker.MayHaveChangedScope: false, SettingLog.ScopeValues.Count: 0 }
        && session.Overrides[SettingNames.SearchPath] == overrides[SettingNames.SearchPath]
        && SettingNames.RoleSettings.All(name => session.Overrides[name] == overrides[name]);

    internal bool HasAll(List<SequenceCall> calls) =>
        HasAny && HasSameNames(_overrides) && calls.TrueForAll(call => _values.ContainsKey(call.Text ?? ""));

    /// <summary>Puts the values into the next message, which is a Query or a Bind with these calls.</summary>
    internal void Supply(List<SequenceCall> calls)
    {
        var request = session.PeekRequest();
        var sql = SequenceCall.Substitute(request.Sql, calls, _values);
        if (request.FirstMessageType == FrontendCode.Bind)
        {
            (_substitute, _substitutePosition) = (sql, session.ConsumedBytes);
            return;
        }

        OnCalls(calls);
        ArrayBufferWriter<byte> query = new();
        FrontendMessages.WriteQuery(query, sql.AsSpan(..^1));
        session.ConsumeInput(request.Length);
        session.PrependInput(query.WrittenSpan);
    }

    /// <inheritdoc cref="_substitute"/>
    internal byte[]? TakeSubstitute()
    {
        var body = _substitutePosition == session.ConsumedBytes ? _substitute : null;
        _substitute = null;
        return body;
    }
}
