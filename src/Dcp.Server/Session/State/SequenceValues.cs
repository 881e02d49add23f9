using System.Buffers;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's results of currval and lastval. No server can be given them, so dcp puts them into the statements that
/// ask for them. Created per client on first use.
/// </summary>
internal sealed class SequenceValues(ClientSession session)
{
    /// <summary>The body of a Parse to bind instead of the client's next statement; null if there is none.</summary>
    private byte[]? _substitute;

    /// <summary>The position of that Bind in the client's stream. After an error, it may be skipped.</summary>
    private long _substitutePosition;

    private EditedText? _query;
    private int _queryRequestNumber;

    /// <summary>The sequences that had the value of lastval when that was read; null after an online restart.</summary>
    private uint[]? _lastvalSources;

    /// <summary>The running query, if dcp has put values into it.</summary>
    internal EditedText? EditedQuery => _queryRequestNumber == session.Lease.RequestNumber ? _query : null;

    /// <summary>The values by OID or <see cref="SequenceSet.Lastval"/>.</summary>
    internal Dictionary<uint, long> ByOid { get; } = [];

    /// <summary>Some values are from an earlier server than that of the client's last write.</summary>
    internal bool IsSpread { get; set; }

    /// <summary>Only PostgreSQL's own lastval is known to check its sequence.</summary>
    private uint[] CheckedSources => session.Lease.ActiveServer.Dialect.HasNativeCatalog ? _lastvalSources ?? [] : [];

    /// <summary>Records new values, and forgets those that are null.</summary>
    internal void Apply(Dictionary<uint, long?> changes)
    {
        // A setval also changes lastval, if its sequence was the last to advance.
        if (changes.TryGetValue(SequenceSet.Lastval, out var last))
            _lastvalSources = FindLastvalSources(changes, last);
        else if (
            ByOid.ContainsKey(SequenceSet.Lastval) && (_lastvalSources?.Any(changes.ContainsKey) ?? changes.Count > 0)
        )
            changes[SequenceSet.Lastval] = _lastvalSources is [var source] ? changes[source] : null;

        foreach (var (oid, value) in changes)
        {
            if (value is null)
                ByOid.Remove(oid);
            else
                ByOid[oid] = value.Value;
        }
    }

    /// <summary>Frees the texts, which an idle client must not hold.</summary>
    internal void EndLease() => (_substitute, _query) = (null, null);

    /// <summary>The next statement's text with the values; null if it has no call that can be replaced.</summary>
    /// <param name="pending">The sequences that may have advanced since their values were read.</param>
    /// <param name="foreign">Other clients' values on the server. If there are any, every call is replaced.</param>
    internal EditedText? Substitute(SequenceSet? pending, SequenceReading? foreign)
    {
        var request = session.PeekRequest();
        var sql = request.Sql;
        if (
            request.FirstMessageType == FrontendCode.Query
                ? request.Shape != RequestShape.Query
                : session.TrackedStatements is null
        )
            return null;

        EditedText result = new();
        var (position, scannedLength) = (0, 0);
        foreach (var (span, argument, statementEnd) in SequenceCall.FindAll(sql, session.LexerRules))
        {
            if (
                scannedLength < statementEnd
                && request.Analysis.MayAdvanceSequence
                && !SequenceCall.StandsAlone(sql[scannedLength..statementEnd], session.LexerRules)
            )
                pending = SequenceSet.Union(
                    pending,
                    UnreadWrites.From(session, request.Analysis, sql[scannedLength..statementEnd]).Sequences
                );

            scannedLength = statementEnd;
            var subquery =
                argument is { } range
                    ? SequenceCall.FormatCurrval(
                        sql[range],
                        ByOid.Where(value =>
                            value.Key != SequenceSet.Lastval && pending?.MayContain(value.Key) != true
                        ),
                        foreign?.Values ?? [],
                        mayChangePerRow: pending is not null
                    )
                : pending is null or { IsEmpty: true } && ByOid.TryGetValue(SequenceSet.Lastval, out var last)
                    ? SequenceCall.FormatLastval(last, CheckedSources, hasForeignValues: foreign is not null)
                : null;
            if (subquery is null && foreign is not null)
                return null;

            result.Copy(sql[position..span.Start]);
            result.Replace(sql[span], subquery ?? sql[span]);
            position = span.End.Value;
        }

        result.Copy(sql[position..]);
        return position > 0 && result.Sql.Length <= ClientRequest.MaxAnalyzedLength ? result : null;
    }

    /// <summary>Makes the next message, a Query or a Bind, run this text instead.</summary>
    internal void ReplaceStatement(EditedText text)
    {
        var request = session.PeekRequest();
        if (request.FirstMessageType == FrontendCode.Bind)
        {
            (_substitute, _substitutePosition) = (text.Sql.ToArray(), session.ConsumedBytes);
            return;
        }

        ArrayBufferWriter<byte> query = new();
        FrontendMessages.WriteQuery(query, text.Sql[..^1]);
        (_query, _queryRequestNumber) = (text, session.Lease.RequestNumber);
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

    /// <summary>A read that repeats known values may lack the source, so it only adds to the earlier ones.</summary>
    private uint[] FindLastvalSources(Dictionary<uint, long?> changes, long? last)
    {
        uint[] matches = [.. changes.Keys.Where(oid => changes[oid] == last)];
        var isRepeated = matches.All(oid => ByOid.TryGetValue(oid, out var known) && known == last);
        var unread = isRepeated ? _lastvalSources?.Except(changes.Keys) : null;
        return [.. matches.Except([SequenceSet.Lastval]), .. unread ?? []];
    }
}

/// <summary>Adds the cure to the error for a value that dcp has not read.</summary>
internal sealed class UntrackedSequenceHint : ResponseRewriter
{
    private const string Hint =
        "This session wrote while dcp did not track sequence values, which by default begins at a pool's first call. "
        + "Set track_sequences = always in dcp's configuration.";

    internal static bool AppliesTo(ReadOnlySpan<byte> body) =>
        ErrorFields.TryParse(body, out var error)
        && error is { SqlState: SqlState.ObjectNotInPrerequisiteState }
        && error[ErrorFieldCode.Routine] is "lastval" or "currval_oid";

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body) =>
        ForwardError(client, [.. body[..^1], (byte)ErrorFieldCode.Hint, .. WireText.GetBytes(Hint), 0, 0]);
}
