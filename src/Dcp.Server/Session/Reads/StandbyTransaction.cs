using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's transaction on a standby, and the request in front. As long as the transaction has read nothing, it can
/// begin again on the primary without a difference for the client. On the client's reactor.
/// </summary>
internal sealed class StandbyTransaction(ClientSession session)
{
    /// <summary>Limit of the SET LOCAL statements that are kept for a move, in bytes.</summary>
    private const int LongestLocals = 4096;

    /// <summary>The transaction before the request in front, and after it.</summary>
    private State _before;
    private State _after;

    /// <summary>The value of <see cref="Lease.Answers"/> for that request.</summary>
    private int _number;
    private TransactionStatus _status;

    /// <summary>The client's parameters when the transaction had changed none.</summary>
    private ParameterValues? _parameters;
    private int _statements;
    private bool _endsFirst;
    private bool _hasEnded;

    /// <summary>The request takes a new snapshot, which has to have the latest commits.</summary>
    internal bool Reads { get; private set; }

    /// <summary>A standby may run the request with another result than the primary.</summary>
    internal bool NeedsPrimary { get; private set; }

    /// <summary>Each statement of the transaction takes a snapshot of its own.</summary>
    internal bool ReadsCommitted => !(_after.Start.IsRepeatable ?? session.Reads!.Settings.IsRepeatable);

    /// <summary>The request can run on the primary instead, after <see cref="Begin"/>.</summary>
    internal bool MayMove =>
        !session.KeepsServer
        && (
            _status == TransactionStatus.Idle
            || (
                (_endsFirst ? !_before.LeavesState : !_before.IsBound && _status != TransactionStatus.Failed)
                && _parameters!.Matches(session.Parameters)
            )
        );

    /// <summary>
    /// The way to begin the transaction again on another server; null if the request is outside of one.
    /// </summary>
    internal MovedTransaction? Begin =>
        _status == TransactionStatus.Idle
            ? null
            : new MovedTransaction(_before.Start.Sql + (_endsFirst ? "" : _before.Locals), _status);

    /// <summary>Notes a single statement outside of a transaction block that is known to only read.</summary>
    internal void SeeRead()
    {
        (_before, _after, _status) = (default, default, TransactionStatus.Idle);
        (Reads, NeedsPrimary) = (true, false);
    }

    /// <summary>Notes a transaction that has begun like this, and comes from the primary.</summary>
    internal void Adopt(TransactionStart start) =>
        (_before, _number, _parameters) = (new State { Start = start }, session.Lease.Answers, session.Parameters);

    /// <summary>Reads the request in front, up to its Sync. It may be seen several times before it is sent.</summary>
    internal void See(ReadOnlySpan<byte> input, TransactionStatus status)
    {
        if (status == TransactionStatus.Idle)
            _before = default;
        else if (_number != session.Lease.Answers)
            _before = _after;
        if (_before is { IsBound: false, Locals: null })
            _parameters = session.Parameters;
        (_after, _number, _status, _statements) = (_before, session.Lease.Answers, status, 0);
        Reads = NeedsPrimary = _endsFirst = _hasEnded = false;
        if (!TrySeeWhole(input))
            SeeUnknown();
        Reads &= status != TransactionStatus.Failed;
    }

    /// <summary>False if the rest of the request has not arrived.</summary>
    private bool TrySeeWhole(ReadOnlySpan<byte> input)
    {
        ReadOnlySpan<byte> name = default,
            parsed = default;
        for (var rest = input; RetryRequest.TryNext(rest, out var type, out var body, out rest); )
        {
            if (type is FrontendCode.Query or FrontendCode.FunctionCall or FrontendCode.Sync)
            {
                if (type != FrontendCode.Sync)
                    SeeText(type == FrontendCode.Query ? body : default, runs: true);
                return true;
            }

            if (
                type is not (FrontendCode.Parse or FrontendCode.Bind)
                || !StatementHead.TryRead(type, body, out var head)
            )
                continue;
            if (type == FrontendCode.Parse)
            {
                name = head.Name;
                SeeText(parsed = body[head.NameEnd..], runs: false);
            }
            else if (!parsed.IsEmpty && head.Name.SequenceEqual(name))
            {
                SeeText(parsed, runs: true);
            }
            else
            {
                SeeText(
                    parsed.IsEmpty || !head.Name.IsEmpty ? RequestText.Of(session, type, body) : default,
                    runs: true
                );
            }
        }

        // A text that is too long to arrive whole is not proven to read.
        NeedsPrimary |= Gearbox.Reads(input[0]) && !RetryRequest.TryNext(input, out _, out _, out _);
        return false;
    }

    /// <param name="sql">Empty if the text is unknown.</param>
    /// <param name="runs">False if it is only prepared.</param>
    private void SeeText(ReadOnlySpan<byte> sql, bool runs)
    {
        // After the end of a read-only transaction, anything may follow.
        NeedsPrimary |= _hasEnded;
        _statements += runs ? 1 : 0;
        if (sql.IsEmpty)
        {
            SeeUnknown();
            return;
        }

        var facts = session.Gears.Read(sql);
        var isHinted = session.Reads!.Settings.WantsStandby == true;
        NeedsPrimary |= facts.NeedsPrimary(orHost: !isHinted);
        if (!ReadScan.IsSelect(sql) && TrySeeControl(sql, facts, runs))
            return;
        var isEveryday = facts.Has(TextTraits.Ordinary);
        foreach (var step in facts.Steps)
            NeedsPrimary |= step.Kind == StepKind.End && !isEveryday;

        // SAVEPOINT, FETCH and SHOW take no snapshot.
        var reads = !isEveryday || facts.Has(TextTraits.Data | TextTraits.Query);
        // Preparing a statement only takes the snapshot that REPEATABLE READ keeps.
        Reads |= reads && (ReadsCommitted ? runs : !_after.HasSnapshot);
        _after.HasSnapshot |= facts.Has(TextTraits.Query);
        _after.IsBound |= runs;
        _after.LeavesState |= runs && (facts.All & ~StateEffects.Passing) != 0;
    }

    /// <summary>False unless the text only begins or ends the transaction, or sets something until its end.</summary>
    private bool TrySeeControl(ReadOnlySpan<byte> sql, in TextFacts facts, bool runs)
    {
        if (TransactionStart.Ends(sql) && facts.Steps is [{ Kind: StepKind.End }, ..])
        {
            _endsFirst |= runs && _statements == 1;
            _hasEnded |= runs;
            // AND CHAIN begins another one.
            _after.HasSnapshot &= !runs;
            return facts.Has(TextTraits.Ordinary);
        }

        if ((TransactionStart.Of(sql) ?? TransactionStart.OfSet(sql)) is { } modes)
        {
            NeedsPrimary |= modes.IsSerializable || modes.IsReadOnly == false;
            _after.Start = runs ? _after.Start.With(modes) : _after.Start;
            return true;
        }

        if (facts.All != StateEffects.None || !TransactionStart.IsLocalSet(sql, out var statement))
            return false;
        if (!Ascii.IsValid(statement) || statement.Length + (_after.Locals?.Length ?? 0) > LongestLocals)
            return false;
        if (runs)
            _after.Locals = $"{_after.Locals};{Encoding.ASCII.GetString(statement)}\n";
        return true;
    }

    private void SeeUnknown()
    {
        Reads |= ReadsCommitted || !_after.HasSnapshot;
        _after.IsBound = true;
        _after.LeavesState |= _status != TransactionStatus.Failed;
    }

    /// <param name="Locals">Its SET LOCAL statements, each after a semicolon; null if there are none.</param>
    /// <param name="IsBound">It has done something that cannot be repeated on another host.</param>
    /// <param name="LeavesState">It has done something that its COMMIT keeps.</param>
    private record struct State(
        TransactionStart Start,
        string? Locals,
        bool IsBound,
        bool HasSnapshot,
        bool LeavesState
    );
}
