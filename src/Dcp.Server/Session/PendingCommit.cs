using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Tracks whether the statements of the present transaction could commit a change without another message from the
/// client. If not, canceling them after a disconnect loses nothing. In doubt they could.
/// </summary>
internal struct PendingCommit
{
    private const SqlTraits WriteTraits =
        SqlTraits.UsesSequence | SqlTraits.CodeWrites | SqlTraits.ChangesSchema | SqlTraits.SignalsBackend;

    /// <summary>SELECT INTO counts as <see cref="StateEffects.TempObjects"/>, whichever table it creates.</summary>
    private const StateEffects WriteEffects = StateEffects.Unknown | StateEffects.TempObjects;

    private bool _hasBegin;
    private bool _mayEndBlock;

    /// <summary>A statement may write, and no BEGIN precedes it in its own request.</summary>
    private bool _mayWrite;

    /// <summary>Records a statement that is about to be sent to the server with these unanswered requests.</summary>
    internal void Add(in SqlAnalysis analysis, ReplyQueue replies)
    {
        foreach (ref readonly var step in analysis.Steps)
        {
            _hasBegin |= step.Kind == StepKind.Begin;
            _mayEndBlock |= step.Kind == StepKind.End;
        }

        if (
            (analysis.Traits & (SqlTraits.Query | WriteTraits)) == SqlTraits.Query
            && (analysis.AllEffects & WriteEffects) == 0
        )
            return;

        // A text that was not read may contain COMMIT, and dblink commits on a connection of its own.
        _mayEndBlock |=
            (analysis.Effects & StateEffects.Unknown) != 0 || (analysis.AllEffects & StateEffects.NotResettable) != 0;

        // A BEGIN in an earlier request counts only once it is confirmed. If a cancel request hit it, the statements
        // behind it would commit one by one.
        _mayWrite |= !_hasBegin || replies.HasEarlierBatch;
    }

    /// <param name="status">The server's last reported status.</param>
    internal readonly bool IsPossible(TransactionStatus status) =>
        _mayEndBlock || (_mayWrite && status == TransactionStatus.Idle);
}
