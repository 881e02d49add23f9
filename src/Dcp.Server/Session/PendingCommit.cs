using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Tracks whether the statements of the present transaction could commit a change without another message from the
/// client. If not, canceling them after a disconnect loses nothing, and they are rolled back if their server is lost.
/// When in doubt, a commit is assumed to be possible.
/// </summary>
internal struct PendingCommit
{
    internal const SqlTraits WriteTraits =
        SqlTraits.UsesSequence | SqlTraits.CalledCodeWrites | SqlTraits.ChangesSchema | SqlTraits.SignalsBackend;

    /// <summary>SELECT INTO counts as <see cref="StateEffects.TempObjects"/>, whichever table it creates.</summary>
    private const StateEffects WriteEffects =
        StateEffects.Unknown | StateEffects.TempObjects | StateEffects.NotResettable;

    /// <summary>Statements of these kinds write only if they have one of the traits or effects above.</summary>
    private const SqlTraits KnownKindTraits = SqlTraits.Query | SqlTraits.Ordinary | SqlTraits.LocallyAnswerable;

    private enum LastStatement : byte
    {
        Other,

        /// <summary>One statement that ends the block. Nothing before it may have done so.</summary>
        OnlyEnd,

        /// <summary>One ROLLBACK that ends the block. Nothing before it may have done so.</summary>
        OnlyRollback,
    }

    private LastStatement _lastStatement;

    /// <summary>The last step that begins or ends a block.</summary>
    private StepKind? _lastBlockStep;
    private bool _hasBegin;
    private bool _mayEndBlock;

    /// <summary>A statement may write, and no BEGIN precedes it in its own request.</summary>
    private bool _mayWrite;

    /// <summary>A statement does more than to begin or end a block.</summary>
    private bool _hasNonControlStatement;

    /// <summary>A statement is neither transaction control, nor DML, nor a change of a setting.</summary>
    private bool _hasUtilityStatement;

    /// <summary>Records a statement that is about to be sent to the server with these unanswered requests.</summary>
    internal void Add(in SqlAnalysis analysis, ReplyQueue replies)
    {
        _lastStatement = LastStatement.Other;
        if (analysis.Details is not null && AddSteps(analysis))
            return;

        _hasNonControlStatement = true;
        if (!analysis.HasAny(SqlTraits.Dml | SqlTraits.LocallyAnswerable))
            _hasUtilityStatement = true;
        if (
            analysis.HasAny(KnownKindTraits)
            && !analysis.HasAny(WriteTraits)
            && (analysis.AllEffects & WriteEffects) == 0
        )
            return;

        // A text that was not analyzed may contain COMMIT, and dblink commits on a connection of its own.
        _mayEndBlock |=
            (analysis.Effects & StateEffects.Unknown) != 0 || (analysis.AllEffects & StateEffects.NotResettable) != 0;
        AddWrite(replies);
    }

    /// <summary>Records a request that may write, and cannot end a block.</summary>
    /// <remarks>
    /// A BEGIN in an earlier request counts only once it is confirmed. If a cancel request hit it, the statements
    /// behind it would commit one by one.
    /// </remarks>
    internal void AddWrite(ReplyQueue replies)
    {
        _mayWrite |= !_hasBegin || replies.HasEarlierBatch;
        (_lastStatement, _hasNonControlStatement) = (LastStatement.Other, true);
    }

    /// <summary>Records that the last statement is a ROLLBACK, which has the same analysis as a COMMIT.</summary>
    internal void OnRollback() =>
        _lastStatement = _lastStatement == LastStatement.OnlyEnd ? LastStatement.OnlyRollback : _lastStatement;

    /// <param name="status">The server's last reported status.</param>
    internal readonly bool IsPossible(TransactionStatus status) =>
        _mayEndBlock || (_mayWrite && status == TransactionStatus.Idle);

    /// <summary>The server has nothing to do but to begin a block, or to roll it back.</summary>
    /// <inheritdoc cref="IsPossible"/>
    internal readonly bool IsOnlyBlockControl(TransactionStatus status) =>
        status == TransactionStatus.Idle
            ? _hasBegin && !_hasNonControlStatement
            : _lastStatement == LastStatement.OnlyRollback;

    /// <summary>Something of the transaction may be committed, if the server is lost now.</summary>
    /// <inheritdoc cref="IsPossible"/>
    internal readonly bool MayHaveCommitted(TransactionStatus status, Dialect dialect) =>
        (_mayEndBlock && _lastStatement != LastStatement.OnlyRollback)
        || (_mayWrite && status == TransactionStatus.Idle)
        || (_hasUtilityStatement && dialect.CommitsWithinBlocks && (_hasBegin || status != TransactionStatus.Idle));

    /// <summary>
    /// The status that the client expects after an error for its request. Null if that depends on whether its BEGIN has
    /// run.
    /// </summary>
    /// <inheritdoc cref="IsPossible"/>
    internal readonly TransactionStatus? GetStatusAfterError(TransactionStatus status) =>
        _lastBlockStep == StepKind.End ? TransactionStatus.Idle
        : status != TransactionStatus.Idle ? TransactionStatus.Failed
        : _hasBegin ? null
        : TransactionStatus.Idle;

    /// <summary>True if the statement only begins or ends a block.</summary>
    private bool AddSteps(in SqlAnalysis analysis)
    {
        var isControl = false;
        foreach (ref readonly var step in analysis.Steps)
        {
            if (step.Kind is not (StepKind.Begin or StepKind.End))
                continue;
            isControl = analysis.IsPlain;
            _lastStatement =
                isControl && step.Kind == StepKind.End && !_mayEndBlock ? LastStatement.OnlyEnd : LastStatement.Other;
            _lastBlockStep = step.Kind;
            _hasBegin |= step.Kind == StepKind.Begin;
            _mayEndBlock |= step.Kind == StepKind.End;
        }

        return isControl;
    }
}
