using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The database's own word on a request that was sent to it.</summary>
internal enum Attempt : byte
{
    /// <summary>There is none. A close, a silence or a proxy's error proves nothing.</summary>
    Unconfirmed,

    /// <summary>The database has said that it did not begin the request.</summary>
    NotStarted,

    /// <summary>The database has answered with an error and ReadyForQuery, and without a COMMIT before it.</summary>
    Failed,

    /// <summary>The response has the command tag of a commit.</summary>
    Committed,
}

/// <summary>The way in which a request may run again.</summary>
internal enum Resend : byte
{
    Never,

    /// <summary>Only dcp's analysis says that it writes nothing, so the database must enforce that.</summary>
    ReadOnly,
    Unchanged,
}

/// <summary>
/// Keeps a write from being applied twice. Every retry, replay and fallback asks <see cref="Decide"/>, and puts its
/// request back with <see cref="Requeue"/>. Callers have further conditions, such as their limits, but no exceptions.
/// </summary>
internal static class ResendRule
{
    /// <summary>Decides whether the statements of the client's present transaction may be sent again.</summary>
    /// <remarks>The response must still be unread, so that the server has its status from before the request.</remarks>
    internal static Resend Decide(ClientSession session, Attempt attempt)
    {
        var (work, dialect) = (session.Lease.PendingCommit, session.Lease.ActiveServer.Dialect);
        if (attempt != Attempt.Unconfirmed)
            return attempt == Attempt.NotStarted || (attempt == Attempt.Failed && !work.MayCommitUnreported(dialect))
                ? Resend.Unchanged
                : Resend.Never;

        // A block that has begun on a standby stays read-only. A later one may not, as the standby may be promoted.
        var status = session.Lease.ClientStatus;
        var mayHaveCommitted = session.ReadRouter is { IsOnStandby: true }
            ? work.MayCommitUnreported(dialect)
                || (
                    status == TransactionStatus.Idle
                    && work.HasBegin
                    && work.IsPossible(status)
                    && (work.Traits & PendingCommit.WriteTraits) != 0
                )
            : work.MayHaveCommitted(status, dialect);
        return mayHaveCommitted ? Resend.Never
            : status != TransactionStatus.Idle || !work.HasDataBeforeBegin ? Resend.Unchanged
            // The client's BEGIN would become part of dcp's read-only transaction.
            : work.HasBegin ? Resend.Never
            : Resend.ReadOnly;
    }

    /// <summary>Puts messages from the <see cref="RequestJournal"/> back into the client's input.</summary>
    /// <param name="server">The server that runs them again; null if that is another one.</param>
    internal static void Requeue(
        ClientSession session,
        ReadOnlySpan<byte> sentBytes,
        Resend resend,
        ServerConnection? server = null
    )
    {
        if (resend == Resend.Never)
            throw new InvalidOperationException("A request that may have committed must not run again.");
        if (resend == Resend.ReadOnly)
            ReadOnlyRepeat.Schedule(session);
        ForgetPrepared(session, server, sentBytes);
        session.PrependInput(sentBytes);
    }

    /// <summary>
    /// Forgets the statements that the messages prepare by name. They may have survived the first attempt, and
    /// preparing them again would fail.
    /// </summary>
    private static void ForgetPrepared(ClientSession session, ServerConnection? server, ReadOnlySpan<byte> messages)
    {
        for (StatementCursor statement = new(session, messages); statement.Read() || statement.TryBeginNextRequest(); )
        {
            if (statement.Type != FrontendCode.Parse || statement.Name.IsEmpty)
                continue;
            var clientStatements = session.TrackedStatements?.ClientStatements;
            if (clientStatements?.Find(statement.Name) is { HasDuplicateParse: false } clientStatement)
                clientStatements.Remove(clientStatement);
            else if (clientStatements is null && server is not null)
                server.Own.Close(statement.Name);
        }
    }
}
