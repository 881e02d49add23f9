using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives a server an equivalent copy of a client's named statement: parsed no earlier than the
/// client did, with the same settings, and with the same parameters and columns.
/// </summary>
internal readonly struct StatementPreparer(ClientSession session, StatementScope scope, ServerConnection server)
{
    /// <summary>Sends the client's own Parse, unless the server has a usable copy.</summary>
    internal void Parse(ClientStatement clientStatement)
    {
        // If a Parse might fail now, it must really be sent, so that the client gets that error.
        if (server.Replies.CanParseSafely && FindUsableCopy(clientStatement) is not null)
        {
            server.Statements.TryTouch(clientStatement.Statement);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Parse,
                    IsSynthetic = true,
                    ClientStatement = clientStatement,
                }
            );
            return;
        }

        RecordShape(SendParse(clientStatement.Statement, clientStatement), clientStatement);
        ConfirmSettings(clientStatement);
    }

    /// <summary>Sends the client's own Parse with the name that the client chose.</summary>
    /// <param name="mayExist">SQL may have prepared a statement of this name.</param>
    /// <param name="isInView">The server keeps that name for pg_prepared_statements, and gets no shared copy.</param>
    internal void ParseUnderClientName(
        ClientStatement clientStatement,
        ReadOnlySpan<byte> afterName,
        bool mayExist,
        bool isInView
    )
    {
        session.Counters.ServerParses++;
        StatementHeader.WriteParse(server.Connection!, clientStatement.Name, afterName);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Parse,
                MayDeallocate = mayExist,
                ClientStatement = clientStatement,
            }
        );
        ConfirmSettings(clientStatement);
        if (!isInView)
            StatementAliases.SendClose(server, clientStatement.Name);
        RecordShape(isInView ? null : EnsurePrepared(clientStatement), clientStatement);
    }

    /// <summary>
    /// Some drivers take the columns from their first result and never ask again, so dcp has to know them itself.
    /// </summary>
    private void RecordShape(ServerStatement? copy, ClientStatement clientStatement)
    {
        if (session.StateTracker is not null && HasFixedShape(clientStatement))
            Describe(copy, clientStatement, rewriter: null);
    }

    /// <summary>After the client's own Parse: asks for the settings that it depends on, if they are in doubt.</summary>
    private void ConfirmSettings(ClientStatement clientStatement)
    {
        var mask = ParseSettings.GetMask(clientStatement.Dependencies & ~ParseDependencies.Names);
        if (mask != 0 && session.StateTracker is not null && !scope.AreSettingsKnown && CanQueryInline(clientStatement))
            ParseSettingsProbe.Send(server, clientStatement, mask);
    }

    /// <summary>The copy that a Bind can use as it is; null if there is none.</summary>
    internal ServerStatement? FindUsableCopy(ClientStatement clientStatement) =>
        // A failed transaction can neither replace a copy nor run a wrong one.
        server.Statements.Find(clientStatement.Statement)
            is { } copy
        && (server.Replies.IsTransactionFailed || scope.CanUseCopy(clientStatement, copy))
            ? copy
            : null;

    /// <summary>
    /// Finds a usable copy, if necessary after switching the client to a statement that fits its session.
    /// </summary>
    internal ServerStatement? FindCopyOrSwitchStatement(ClientStatement clientStatement)
    {
        if (FindUsableCopy(clientStatement) is { } copy)
            return copy;
        scope.SwitchStatement(clientStatement, clientStatement.Statement.Body);
        return FindUsableCopy(clientStatement);
    }

    /// <summary>Makes sure that the server has the client's statement.</summary>
    internal ServerStatement EnsurePrepared(ClientStatement clientStatement, ResponseRewriter? rewriter = null)
    {
        if (FindCopyOrSwitchStatement(clientStatement) is { } copy)
        {
            server.Statements.TryTouch(copy.Statement);
            return copy;
        }

        var settingsOverride = ApplyParseSettings(clientStatement);
        copy = SendParse(clientStatement.Statement, null, rewriter);
        settingsOverride?.End();
        return copy;
    }

    /// <summary>Makes sure that the server has one of dcp's own statements.</summary>
    internal void EnsurePrepared(Statement statement)
    {
        if (!server.Statements.TryTouch(statement))
            SendParse(statement, null);
    }

    /// <summary>Has the server describe its copy, to compare it with the client's statement.</summary>
    internal void RequestShape(ClientStatement clientStatement, ResponseRewriter? rewriter) =>
        Describe(EnsurePrepared(clientStatement, rewriter), clientStatement: null, rewriter);

    /// <summary>
    /// Sends a Parse under the client's own name. dcp does not compare the columns of such a copy. It is parsed with
    /// the original search_path, so that the server itself notices if the present one changes them.
    /// </summary>
    internal void ParseAlias(ClientStatement clientStatement, ResponseRewriter? rewriter = null)
    {
        var settingsOverride =
            clientStatement.SettingsAtParse is { } settingsAtParse
            && settingsAtParse.HasOtherSearchPath(scope.CurrentSettings)
                ? ApplyParseSettings(clientStatement, settingsAtParse, ParseDependencies.Names)
                : ApplyParseSettings(clientStatement);
        StatementHeader.WriteParse(server.Connection!, clientStatement.Name, clientStatement.Statement.Body);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Parse,
                IsInternal = true,
                ResponseRewriter = rewriter,
            }
        );
        settingsOverride?.End();
    }

    /// <summary>
    /// True if the server has to describe a copy before the client can use it. One with other parameters or columns
    /// is parsed again first, because it may stem from another client's search_path or uncommitted change.
    /// </summary>
    internal bool NeedsDescription(ClientStatement clientStatement)
    {
        if (clientStatement.ShapeHash == ResultShape.Unknown || server.Replies.IsTransactionFailed)
            return false;
        if (FindCopyOrSwitchStatement(clientStatement) is not { ShapeHash: not ResultShape.Unknown } copy)
            return true;
        if (ResultShape.Matches(clientStatement.ShapeHash, copy.ShapeHash))
            return false;

        // The types of parameters were fixed at the client's Parse, even if the columns' types have changed since.
        if (
            !clientStatement.ParameterTypes.AsSpan().SequenceEqual(copy.ParameterTypes)
            && clientStatement.BuildBodyWithTypes() is { } typedBody
        )
        {
            scope.SwitchStatement(clientStatement, typedBody);
            return NeedsDescription(clientStatement);
        }

        if (clientStatement.LastReparseRequestNumber == session.Lease.RequestNumber)
            return false;
        (clientStatement.LastReparseRequestNumber, clientStatement.MinCopyParsedAt) = (
            session.Lease.RequestNumber,
            LogicalClock.Next()
        );
        return true;
    }

    /// <summary>After <see cref="NeedsDescription"/>: the columns differ from those that the client prepared.</summary>
    internal bool HasShapeChanged(ClientStatement clientStatement)
    {
        if (
            server.Replies.IsTransactionFailed
            || FindUsableCopy(clientStatement) is not { } copy
            || ResultShape.Matches(clientStatement.ShapeHash, copy.ShapeHash)
        )
            return false;
        clientStatement.Statement.IsRetired = true;
        return true;
    }

    /// <summary>PostgreSQL refuses to change the statement's columns. Those of FETCH or EXECUTE may change.</summary>
    internal bool HasFixedShape(ClientStatement clientStatement) =>
        clientStatement.GetAnalysis(session.LexerRules, session.SchemaEffects).HasAny(SqlTraits.Dml);

    /// <summary>
    /// Gives the session the settings with which the client prepared the statement, until the returned override is
    /// ended; null if none is needed or possible.
    /// </summary>
    private ParseSettingsOverride? ApplyParseSettings(ClientStatement clientStatement) =>
        clientStatement.SettingsAtLastAnalysis?.AfterRunWith(scope.CurrentSettings) is { } settings
            ? ApplyParseSettings(clientStatement, settings, ParseDependencies.None)
            : null;

    private ParseSettingsOverride? ApplyParseSettings(
        ClientStatement clientStatement,
        ParseSettings settings,
        ParseDependencies extraDependencies
    )
    {
        var changedMask =
            settings.GetDifferenceMask(scope.CurrentSettings)
            & ParseSettings.GetMask(clientStatement.Dependencies | extraDependencies);
        if (!scope.AreSettingsKnown)
            changedMask |= ParseSettings.GetMask(clientStatement.Dependencies);

        return changedMask == 0 || !CanQueryInline(clientStatement)
            ? null
            : new ParseSettingsOverride(server, [.. settings.GetItems(changedMask)]);
    }

    /// <summary>A query would take the transaction's snapshot, which must not happen before a SET or LOCK.</summary>
    private bool CanQueryInline(ClientStatement clientStatement) =>
        HasFixedShape(clientStatement) && server.Dialect.CanInterleavePortals;

    /// <param name="copy">Null if the server has the statement under the client's name.</param>
    /// <param name="clientStatement">The client's statement that has this description; null if it is only
    /// compared.</param>
    private void Describe(ServerStatement? copy, ClientStatement? clientStatement, ResponseRewriter? rewriter)
    {
        ReadOnlySpan<byte> name = copy is null ? clientStatement!.Name : copy.Statement.ServerName;
        FrontendMessages.WriteDescribe(server.Connection!, ObjectKind.Statement, name);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Describe,
                IsInternal = true,
                ServerStatement = copy,
                ClientStatement = clientStatement,
                ResponseRewriter = rewriter,
            }
        );
    }

    /// <summary>Sends a Parse that replaces the server's copy.</summary>
    /// <param name="clientStatement">The client's statement if the Parse is its own; null if it must not see the
    /// reply.</param>
    private ServerStatement SendParse(
        Statement statement,
        ClientStatement? clientStatement,
        ResponseRewriter? rewriter = null
    )
    {
        if (server.Statements.Find(statement) is { } oldCopy)
        {
            server.Statements.Remove(statement);
            FrontendMessages.WriteClose(server.Connection!, ObjectKind.Statement, statement.ServerName);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Close,
                    IsInternal = true,
                    Statement = statement,
                    ServerStatement = oldCopy,
                }
            );
        }

        server.CloseOldestStatements(session.Host.Settings.MaxPreparedStatements);
        session.Counters.ServerParses++;
        StatementHeader.WriteParse(server.Connection!, statement.ServerName, statement.Body);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Parse,
                IsInternal = clientStatement is null,
                Statement = statement,
                ClientStatement = clientStatement,
                ResponseRewriter = rewriter,
            }
        );
        return server.Statements.Add(statement, LogicalClock.Next());
    }
}
