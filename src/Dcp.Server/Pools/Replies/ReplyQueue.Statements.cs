using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <content>
/// The effect of unanswered requests on prepared statements. Requests of one batch fail together, so each can rely on
/// those before it. But the success of a request in an earlier batch, and its effect on statements, is unknown until
/// its reply has arrived.
/// </content>
internal sealed partial class ReplyQueue
{
    /// <summary>
    /// Limit of requests that are compared in search of one about a statement. If there are more, the answer is that
    /// there may be one, and the client waits until some are answered.
    /// </summary>
    internal const int MostCompared = 256;

    private PendingMarks _marks = new();

    /// <summary>The hash of the described parameters, while the description of the columns is still to come.</summary>
    private long _shape;

    /// <summary>
    /// The server would certainly accept a Parse now. It is not in a failed transaction, and runs nothing that could
    /// fail or deallocate statements.
    /// </summary>
    internal bool IsCalm => Status != TransactionStatus.Failed && _marks.LastRun < _first && !HasEarlier;

    /// <summary>The transaction has failed, and nothing has run since that could end it.</summary>
    internal bool IsFailed => Status == TransactionStatus.Failed && _marks.LastRun <= _marks.LastEnd && !HasEarlier;

    /// <summary>The number of unanswered requests. Clients that wait for answers continue when it changes.</summary>
    internal int Count => (int)(_end - _first) - _ignored;

    /// <summary>dcp waits for the description of a statement's result.</summary>
    internal bool IsAskedToDescribe => _marks.Asked >= _first;

    /// <summary>All statements may be deallocated before the next request runs.</summary>
    internal bool MayTakeAll => _marks.TakesAll >= _first;

    /// <summary>Some replies have to be translated for the client.</summary>
    internal bool HasReworded => _marks.Reworded >= _first;

    /// <summary>Some requests are answered by dcp.</summary>
    internal bool HasMade => _marks.Made >= _first;

    /// <summary>Translates the answer to the oldest unanswered request; null if it needs no change.</summary>
    internal Rewording? FirstRewording => Oldest.Rewording;

    /// <summary>Requests from before the present batch are unanswered.</summary>
    internal bool HasEarlier => _marks.LastEnd >= _first;

    /// <summary>The present batch has no Sync or query at its end yet. A Sync from dcp would end it.</summary>
    internal bool IsBatchOpen => _end == _first ? Unsynced : _marks.LastStep > _marks.LastEnd;

    /// <summary>
    /// A request without its answer may change whether the client has this name, whether the server has this statement,
    /// or (with <paramref name="any"/>) any other.
    /// </summary>
    internal bool IsUnsettled(ReadOnlySpan<byte> name, Statement? statement, bool any)
    {
        var place = _marks.ChangeBeforeSync;
        if (any || place < _first)
            return place >= _first;
        var least = Math.Max(_first, place - MostCompared + 1);
        for (; place >= least; place--)
        {
            ref readonly var request = ref At(place);
            if (request.IsChange && IsAbout(request, name, statement))
                return true;
        }

        return least > _first;
    }

    /// <summary>A request without its answer may change the server's unnamed statement.</summary>
    internal bool IsUnnamedUnsettled => _marks.Unnamed >= _first && _marks.Sync > _marks.Unnamed;

    /// <summary>
    /// Notes part of the answer to a Describe, which is the oldest request: both client and server now know this
    /// result.
    /// </summary>
    /// <param name="body">Empty if it is too long to be read.</param>
    internal void Described(BackendCode code, ReadOnlySpan<byte> body, ClientStatements? mine)
    {
        if (code == BackendCode.ParameterDescription)
        {
            _shape = ResultShape.OfParameters(body);
            if (Oldest.Copy is { } described && !body.SequenceEqual(described.ParameterTypes))
                described.ParameterTypes = body.ToArray();
            return;
        }

        // A portal has no parameters, and its description applies to one execution only.
        if (code is not (BackendCode.RowDescription or BackendCode.NoData) || _shape == ResultShape.Unknown)
            return;
        var shape = code == BackendCode.NoData ? _shape : ResultShape.WithColumns(_shape, body);
        _shape = ResultShape.Unknown;
        ref readonly var request = ref Oldest;
        request.Copy?.Shape = shape;
        if (request.Named is { } named)
            (named.Shape, named.ParameterTypes) = (shape, request.Copy?.ParameterTypes ?? []);
        if (!request.IsOfUnnamed)
            return;
        Statements.UnnamedShape = shape;
        if (!request.IsHidden && mine is not null)
            mine.UnnamedShape = shape;
    }

    /// <summary>
    /// Handles a successful DEALLOCATE ALL or DISCARD ALL, by <paramref name="client"/> or dcp itself. Unanswered
    /// requests came after it.
    /// </summary>
    internal void Deallocated(ClientStatements? client)
    {
        Statements.Clear();
        client?.Clear();
        if (_marks.Change < _first)
            return;
        for (var place = _first; place < _end; place++)
            At(place).Redo(Statements);
    }

    /// <summary>Handles a successful DEALLOCATE of one name.</summary>
    internal void DeallocatedOne()
    {
        if (Oldest is not { IsDeallocation: true, Named: { } named, Statement: { } statement })
            return;
        Statements.Remove(statement);
        named.Owner.Remove(named);
    }

    /// <summary>
    /// Handles a successful Parse of a name that was thought to be in use: an earlier request of the client has removed
    /// it.
    /// </summary>
    private void Unexpected(ClientStatement named)
    {
        Statements.Add(Statement.Duplicate);
        named.Owner.Add(named);
    }

    private static bool IsAbout(in PendingRequest request, ReadOnlySpan<byte> name, Statement? statement) =>
        (statement is not null && ReferenceEquals(statement, request.Statement ?? request.Named?.Statement))
        || (!name.IsEmpty && request.Named is { } named && StatementName.Comparer.Equals(name, named.Name));
}
