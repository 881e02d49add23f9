using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The state of a server that shows a client its own statements (<see cref="PreparedStatementsView"/>).
/// </summary>
internal enum StatementViewState : byte
{
    /// <summary>The server knows the client's statements by dcp's names.</summary>
    Closed,

    /// <summary>The server knows them by the client's names, for the next request.</summary>
    Ready,

    /// <summary>The request has begun. Statements that it prepares also get the client's names.</summary>
    InUse,
}

/// <summary>
/// Statements that a client has prepared by the protocol and uses by name in SQL (EXECUTE). A server knows them by
/// dcp's names. So for each text that mentions them, the server also prepares them under the client's names, and closes
/// these again when it is in sync, before another client gets it. A name that the client prepares or deallocates by SQL
/// gets an empty statement, so that the server itself finds it in use.
/// </summary>
internal sealed class StatementAliases(ClientSession session, ClientStatements clientStatements)
{
    /// <summary>The names that the server may have, with the number of the last request that aliased each.</summary>
    private readonly Dictionary<byte[], long> _positionByAlias = new(StatementName.Comparer);

    /// <summary>The server has aliases that must be closed.</summary>
    internal bool HasAny => _positionByAlias.Count > 0;

    internal StatementViewState ViewState { get; set; }

    /// <summary>The statement is prepared under the client's own name, for pg_prepared_statements.</summary>
    internal bool IsInView(ReadOnlySpan<byte> name) => ViewState != StatementViewState.Closed && IsAliased(name);

    /// <summary>Records a Parse with this name for a server that shows the client its statements.</summary>
    internal void Register(ServerConnection server, ReadOnlySpan<byte> name) =>
        _positionByAlias[name.ToArray()] = server.Replies.NextPosition;

    /// <summary>
    /// Closes the aliases, with the present batch or the next one. They still count as aliased, because a batch that
    /// has failed skips these messages.
    /// </summary>
    internal void CloseAll(ServerConnection server)
    {
        foreach (var name in _positionByAlias.Keys)
            server.Own.Close(name);
    }

    /// <summary>Marks all statements of the client as aliased, and returns them for the server to prepare.</summary>
    internal IReadOnlyCollection<ClientStatement> RegisterAll(ServerConnection server)
    {
        session.Counters.ServerParses += clientStatements.Count;
        ClientStatement[] all = [.. clientStatements.All];
        foreach (var clientStatement in all)
            Register(server, clientStatement.Name);
        return all;
    }

    /// <summary>
    /// Gives the server the client's statements of these names, and removes those that the client does not have. The
    /// next message may use them.
    /// </summary>
    internal void Prepare(ServerConnection server, StatementReference[] references, ResponseRewriter? rewriter = null)
    {
        // A failed transaction can neither prepare nor use anything.
        if (server.Replies.Status == TransactionStatus.Failed)
            return;
        foreach (var reference in ExpandReferences(references))
        {
            var clientStatement = clientStatements.Find(reference.Name);
            if (clientStatement is null && !IsAliased(reference.Name))
                continue;
            // The server may have the name from before, perhaps for another statement.
            server.Own.Close(reference.Name);
            if (clientStatement is null)
                continue;
            Register(server, reference.Name);
            session.Counters.ServerParses++;
            if (reference.IsPrepare)
                SendEmptyParse(server, reference.Name, rewriter);
            else
                session.Statements!.GetPreparer(server).ParseAlias(clientStatement, rewriter);
        }
    }

    /// <summary>
    /// Lets the next message deallocate those of the names that the client has. Even a failed transaction, which the
    /// message may end first, accepts their empty statements.
    /// </summary>
    internal void PrepareDeallocation(ServerConnection server, byte[][] names)
    {
        foreach (var name in names)
        {
            var isKnown = clientStatements.Find(name) is not null;
            if (isKnown && IsInView(name))
                continue;
            if (isKnown || IsAliased(name))
                server.Own.Close(name);
            if (!isKnown)
                continue;
            Register(server, name);
            SendEmptyParse(server, name, rewriter: null);
        }
    }

    /// <summary>Returns the handler for the command tags of a text that deallocates these names.</summary>
    internal Action TrackDeallocation(byte[][] names)
    {
        Queue<byte[]> remaining = new(names);
        return () =>
        {
            if (!remaining.TryDequeue(out var name))
                return;
            _positionByAlias.Remove(name);
            if (clientStatements.Find(name) is { } clientStatement)
                clientStatements.Remove(clientStatement);
        };
    }

    /// <summary>Records that these statements run. True if one of them may deallocate all statements.</summary>
    internal bool RecordExecution(StatementReference[] references)
    {
        var deallocatesAll = false;
        foreach (var reference in ExpandReferences(references))
        {
            if (reference.IsPrepare || clientStatements.Find(reference.Name) is not { } clientStatement)
                continue;
            var analysis = clientStatement.GetAnalysis(session.LexerRules, session.SchemaEffects);
            session.StateTracker?.RecordPossible(analysis, clientStatement.Statement.Body);
            deallocatesAll |= analysis.HasAny(SqlTraits.DeallocatesStatements);
        }

        if (deallocatesAll)
            session.Lease.ActiveServer.Statements.Invalidate();
        return deallocatesAll;
    }

    /// <summary>Closes an alias that the client no longer has, because a message uses it.</summary>
    internal void CloseIfAliased(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (IsAliased(name))
            server.Own.Close(name);
    }

    /// <summary>Makes the server, which is in sync, forget the aliases.</summary>
    internal async Task<StepOutcome> RemoveAllAsync()
    {
        var server = session.Lease.ActiveServer;
        CloseAll(server);
        Clear();
        return await ServerQuery.SyncAsync(server) is { } error
            ? session.Lease.Fail(CloseReason.StatementCloseFailed, error)
            : StepOutcome.Done;
    }

    /// <summary>
    /// Handles a DEALLOCATE ALL or DISCARD ALL. Later requests of a pipeline create aliases after it.
    /// </summary>
    internal void OnDeallocateAll(ServerConnection server)
    {
        foreach (var (name, position) in _positionByAlias)
        {
            if (server.Replies.IsCompleted(position))
                _positionByAlias.Remove(name);
        }

        ViewState = StatementViewState.Closed;
    }

    /// <summary>Forgets all aliases, because the server has closed them or is given up.</summary>
    internal void Clear()
    {
        _positionByAlias.Clear();
        ViewState = StatementViewState.Closed;
    }

    internal bool IsAliased(ReadOnlySpan<byte> name) =>
        _positionByAlias.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(name);

    private static void SendEmptyParse(ServerConnection server, byte[] name, ResponseRewriter? rewriter) =>
        new OwnMessages(server, rewriter: rewriter).Parse(name, Statement.DuplicatePlaceholder.Body);

    /// <summary>Adds the names that these statements mention themselves.</summary>
    private List<StatementReference> ExpandReferences(StatementReference[] references)
    {
        List<StatementReference> expanded = [.. references];
        for (var i = 0; i < expanded.Count; i++)
        {
            if (expanded[i].IsPrepare || clientStatements.Find(expanded[i].Name) is not { } clientStatement)
                continue;
            foreach (var reference in clientStatement.Statement.StatementReferences)
            {
                if (!expanded.Exists(other => StatementName.Comparer.Equals(other.Name, reference.Name)))
                    expanded.Add(reference);
            }
        }

        return expanded;
    }
}
