using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a server a copy of a client's named statement that means what the client prepared: parsed no earlier than the
/// client did, with the same settings, and with the same parameters and columns.
/// </summary>
internal readonly struct StatementPreparer(ClientSession session, StatementScope scope, ServerConnection server)
{
    /// <summary>Sends the client's own Parse, unless the server has a copy that will do.</summary>
    internal void Parse(ClientStatement named)
    {
        // Otherwise a new statement might fail now, so the server has to prepare it again.
        if (server.Replies.IsCalm && Accepted(named) is not null)
        {
            server.Statements.Use(named.Statement);
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Parse,
                    IsMade = true,
                    Named = named,
                }
            );
            return;
        }

        var copy = Send(named.Statement, named);

        // Some drivers take the columns from their first result and never ask again, so dcp has to know them itself.
        if (session.FollowedState is not null && HasFixedShape(named))
            Describe(copy, named);
    }

    /// <summary>The copy that a Bind can use as it is; null if there is none.</summary>
    internal ServerStatement? Accepted(ClientStatement named) =>
        // A failed transaction can neither replace a copy nor run a wrong one.
        server.Statements.Find(named.Statement)
            is { } copy
        && (server.Replies.IsFailed || scope.Accepts(named, copy))
            ? copy
            : null;

    /// <summary>The same, perhaps after giving the client a statement that fits its session better.</summary>
    internal ServerStatement? Find(ClientStatement named)
    {
        if (Accepted(named) is { } copy)
            return copy;
        scope.Update(named, named.Statement.Body);
        return Accepted(named);
    }

    /// <summary>Makes sure that the server has the client's statement.</summary>
    internal ServerStatement Ensure(ClientStatement named)
    {
        if (Find(named) is { } copy)
        {
            server.Statements.Use(copy.Statement);
            return copy;
        }

        var earlier = Rewind(named);
        copy = Send(named.Statement, null);
        earlier?.End();
        return copy;
    }

    /// <summary>Makes sure that the server has one of dcp's own statements.</summary>
    internal void Ensure(Statement statement)
    {
        if (!server.Statements.Use(statement))
            Send(statement, null);
    }

    /// <summary>
    /// Gives the session the settings with which the client prepared the statement, until the result is ended; null if
    /// it has them.
    /// </summary>
    internal EarlierSettings? Rewind(ClientStatement named)
    {
        if (named.ParsedWith?.After(scope.Present) is not { } settings)
            return null;
        var changed = settings.Differences(scope.Present) & ParseSettings.MaskOf(named.Dependencies);

        // A query would take the transaction's snapshot, which must not happen before a SET or LOCK.
        return changed == 0 || !HasFixedShape(named) || !server.Dialect.CanInterleavePortals
            ? null
            : EarlierSettings.Begin(server, [.. settings.Items(changed)]);
    }

    /// <summary>
    /// True if the server has to describe a copy before the client can use it. One with other parameters or columns
    /// is parsed again first, because it may stem from another client's search_path or uncommitted change.
    /// </summary>
    internal bool NeedsDescription(ClientStatement named)
    {
        if (named.Shape == ResultShape.Unknown || server.Replies.IsFailed)
            return false;
        if (Find(named) is not { Shape: not ResultShape.Unknown } copy)
            return true;
        if (ResultShape.Matches(named.Shape, copy.Shape))
            return false;

        // The types of parameters were fixed at the client's Parse, even if the columns' types have changed since.
        if (!named.ParameterTypes.AsSpan().SequenceEqual(copy.ParameterTypes) && named.TypedBody() is { } typed)
        {
            scope.Update(named, typed);
            return NeedsDescription(named);
        }

        if (named.RecheckedIn == session.Lease.Answers)
            return false;
        (named.RecheckedIn, named.PreparedAt) = (session.Lease.Answers, LogicalClock.Next());
        return true;
    }

    /// <summary>After <see cref="NeedsDescription"/>: the columns differ from those that the client prepared.</summary>
    internal bool IsChanged(ClientStatement named)
    {
        if (server.Replies.IsFailed || Accepted(named) is not { } copy || ResultShape.Matches(named.Shape, copy.Shape))
            return false;
        named.Statement.IsRetired = true;
        return true;
    }

    /// <param name="named">The client's statement that has this description; null if it is only compared.</param>
    internal void Describe(ServerStatement copy, ClientStatement? named = null)
    {
        FrontendMessages.WriteDescribe(server.Connection!, ObjectKind.Statement, copy.Statement.ServerName);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Describe,
                IsHidden = true,
                Copy = copy,
                Named = named,
            }
        );
    }

    /// <summary>PostgreSQL refuses to change the statement's columns. Those of FETCH or EXECUTE may change.</summary>
    internal bool HasFixedShape(ClientStatement named) => session.Gears.FactsOf(named).Has(TextTraits.Data);

    /// <summary>Sends a Parse that replaces the server's copy.</summary>
    /// <param name="named">The client's statement if the Parse is its own; null if it must not see the reply.</param>
    private ServerStatement Send(Statement statement, ClientStatement? named)
    {
        if (server.Statements.Find(statement) is { } old)
        {
            server.Statements.Remove(statement);
            FrontendMessages.WriteClose(server.Connection!, ObjectKind.Statement, statement.ServerName);
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Close,
                    IsHidden = true,
                    Statement = statement,
                    Copy = old,
                }
            );
        }

        server.CloseOldestStatements(session.Host.Settings.MaxPreparedStatements);
        session.Counters.ServerParses++;
        StatementHead.WriteParse(server.Connection!, statement.ServerName, statement.Body);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Parse,
                IsHidden = named is null,
                Statement = statement,
                Named = named,
            }
        );
        return server.Statements.Add(statement, LogicalClock.Next());
    }
}
