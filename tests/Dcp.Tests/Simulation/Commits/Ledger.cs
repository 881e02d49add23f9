using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

internal enum Failure
{
    None,

    /// <summary>A unique violation on every attempt.</summary>
    Always,

    /// <summary>A unique violation on the first attempt, so that a replay gets further than the original.</summary>
    Once,

    /// <summary>A serialization failure on the first attempt.</summary>
    Conflict,

    /// <summary>A serialization failure on the first attempt to commit the statement's write.</summary>
    ConflictAtCommit,
}

/// <summary>The record of one token: how its statement behaves in the database, and what has happened to it.</summary>
internal sealed class LedgerEntry(TimeSpan duration, Failure failure)
{
    private static readonly ErrorFields s_duplicateError = ErrorFields.Error("23505", "duplicate key");
    private static readonly ErrorFields s_conflictError = ErrorFields.Error(
        SqlState.SerializationFailure,
        "could not serialize access"
    );

    private Failure _nextFailure = failure;

    internal TimeSpan Duration => duration;

    /// <summary>The connections on which the statement has started, oldest first.</summary>
    internal List<ServerLink> Attempts { get; } = [];

    internal int CommitCount { get; set; }

    internal ErrorFields? TakeStatementError() =>
        _nextFailure == Failure.Always || TryTake(Failure.Once) ? s_duplicateError
        : TryTake(Failure.Conflict) ? s_conflictError
        : null;

    internal ErrorFields? TakeCommitError() => TryTake(Failure.ConflictAtCommit) ? s_conflictError : null;

    private bool TryTake(Failure expected)
    {
        if (_nextFailure != expected)
            return false;
        _nextFailure = Failure.None;
        return true;
    }
}

/// <summary>The data that a world's database hosts share: one entry for each token, starting at 1.</summary>
internal sealed class Ledger
{
    private readonly List<LedgerEntry> _entries = [];

    internal LedgerEntry this[int token] => _entries[token - 1];

    /// <summary>Returns the new token.</summary>
    internal int Add(TimeSpan duration, Failure failure)
    {
        _entries.Add(new(duration, failure));
        return _entries.Count;
    }
}
