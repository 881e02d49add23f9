using System.Runtime.CompilerServices;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Prepared statements of a client whose server changes. dcp replaces the client's name for a statement with the name
/// that all servers use, and has a server prepare the statement first if needed. The client does not see the responses
/// to these extra messages, and dcp itself answers requests that need no work on the server. <see cref="ReplyQueue"/>
/// keeps all replies in order. A name that the client never prepared is sent unchanged, so that the error is
/// PostgreSQL's own. One for each client.
/// </summary>
internal sealed class StatementRelay(ClientSession session)
{
    private CachedAnalysis _unnamedAnalysis;

    /// <summary>The last bound portal runs a statement that may deallocate others.</summary>
    private bool _portalDeallocates;

    /// <summary>The names that the last bound portal deallocates.</summary>
    private byte[][] _portalDeallocatedNames = [];

    private ClientStatements? _clientStatements;

    /// <summary>Created for the first statement, as many clients prepare none.</summary>
    internal ClientStatements ClientStatements => _clientStatements ?? Activate();

    /// <summary>The settings by which the client's session reads the texts that it prepares.</summary>
    internal StatementScope Scope => field ??= new StatementScope(session);

    /// <summary>Created with <see cref="ClientStatements"/>.</summary>
    internal TypeOrigin TypeOrigin { get; private set; } = null!;

    private ClientStatements Activate()
    {
        session.ActivateStatements();
        TypeOrigin = new TypeOrigin(session);
        var store = session.Host.GetStatementStore(session.Reactor);
        return _clientStatements = new ClientStatements(session.Id, store, session.Pool!.Database);
    }

    /// <summary>Null before the first statement.</summary>
    internal ClientStatements? ExistingClientStatements => _clientStatements;

    internal bool IsUnnamedOnlyOnServer => _clientStatements is { IsUnnamedOnlyOnServer: true };

    internal void ClearUnnamed() => _clientStatements?.ClearUnnamed();

    /// <summary>Records a statement's effects on current and future prepared statements.</summary>
    internal void RecordEffects(in SqlAnalysis analysis)
    {
        // Any CREATE has the indirect effect, but it rarely creates a temporary object.
        var effects = analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine) ? analysis.AllEffects : analysis.Effects;
        if ((effects & StateEffects.TempObjects) != 0)
            Scope.OnTempObject();

        // No command tag confirms a DEALLOCATE ALL in a function, or one that ends a query whose commit fails.
        var mayDeallocate =
            (analysis.AllEffects & StateEffects.Deallocates) != 0 || analysis.HasAny(SqlTraits.DeallocatesStatements);
        if (mayDeallocate && !DeallocatesOnlyClientNames(analysis))
            session.Lease.Server?.Statements.Invalidate();

        // A new function or table may hide the one that a prepared statement uses.
        if (
            analysis.Details is { SchemaChanges.Length: > 0 }
            && !analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine)
        )
            session.Host.Statements.OnSchemaChanged();
    }

    internal StatementPreparer GetPreparer(ServerConnection server) => new(session, Scope, server);

    internal StatementDependencies GetDependencies(ServerConnection server) => new(session, this, server);

    /// <summary>
    /// The client's statements that the server has under the client's own names at present; null before the first.
    /// </summary>
    internal StatementAliases? Aliases { get; private set; }

    /// <summary>The analysis of the statement of this name; the default if the client has none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal SqlAnalysis GetAnalysis(ReadOnlySpan<byte> name) =>
        !name.IsEmpty
            ? (
                _clientStatements?.Find(name) is { } clientStatement
                    ? clientStatement.GetAnalysis(session.LexerRules, session.SchemaEffects)
                    : default
            )
        : _clientStatements is { HasUnnamedBody: true }
            ? _unnamedAnalysis.Get(_clientStatements.UnnamedBody, session.LexerRules, session.SchemaEffects)
        : _unnamedAnalysis.LastAnalysis;

    /// <summary>The client has reached its limit for prepared statements.</summary>
    internal bool IsFull => ClientStatements.SizeInBytes >= StatementLimits.MaxTotalBytes;

    /// <summary>Records an ALTER or DROP. It only matters to clients that accept old server statements.</summary>
    internal void OnSchemaChanged()
    {
        if (session.StateTracker is null)
            session.Host.Statements.OnSchemaChanged();
    }

    /// <summary>A Bind of this statement needs nothing but the server's name for it.</summary>
    internal bool CanBindDirectly(ServerConnection server, ReadOnlySpan<byte> name) =>
        Aliases is not { HasAny: true }
        && !name.IsEmpty
        && _clientStatements?.Find(name) is { } clientStatement
        && GetPreparer(server).FindUsable(clientStatement) is { } prepared
        && ResultShape.Matches(clientStatement.ShapeHash, prepared.ShapeHash);

    /// <summary>The message prepares a name that is in use, or binds a DEALLOCATE.</summary>
    internal bool DependsOnNames(FrontendCode type, ReadOnlySpan<byte> name) =>
        type == FrontendCode.Bind
            ? GetAnalysis(name).DeallocatedNames.Length > 0
            : type == FrontendCode.Parse && !name.IsEmpty && ClientStatements.Find(name) is not null;

    /// <summary>dcp would answer a Parse of this text itself, because the server already has its statement.</summary>
    internal bool CanSkipParse(ServerConnection server, ReadOnlySpan<byte> afterName) =>
        session.StateTracker is null
        && server.Statements.Count > 0
        && Scope.FindShared(afterName) is { } statement
        && server.Statements.Has(statement);

    /// <summary>Sends a Parse that fails instead, if dcp rejects the statement.</summary>
    internal bool TryRejectParse(ServerConnection server, bool isNamed, ReadOnlySpan<byte> sql, in SqlAnalysis analysis)
    {
        if (
            (isNamed || sql.Length > StatementLimits.MaxSmallLength)
            && MemoryLimit.CheckParse(session, sql) is { } error
        )
        {
            if (!isNamed)
                ClearUnnamed();
            RejectedRequest.SendParse(server, error);
            return true;
        }

        if (RejectedRequest.GetRejection(session, server, sql, analysis) is not { } rejection)
            return false;

        session.ReadRouter?.OnRejected(rejection);
        RejectedRequest.SendParse(server, rejection);
        return true;
    }

    /// <summary>Sends a Bind that fails instead, if dcp refuses to run the statement now.</summary>
    internal bool TryRejectBind(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (
            !session.Lease.IsIntercepting
            || ReplayWait.GetRejection(session, server, GetAnalysis(name)) is not { } error
        )
            return false;

        RejectedRequest.SendBind(server, error);
        return true;
    }

    /// <summary>
    /// Handles a complete Parse with a name; <paramref name="afterName"/> is the part of its body after the name. Not
    /// every Parse has to be sent.
    /// </summary>
    internal void HandleParse(ServerConnection server, ReadOnlySpan<byte> name, ReadOnlySpan<byte> afterName)
    {
        session.Counters.ClientParses++;
        var clientStatement = Scope.CreateStatement(ClientStatements, name, afterName);
        if (!ClientStatements.Add(clientStatement) && ClientStatements.Find(name) is { } existingStatement)
        {
            existingStatement.HasDuplicateParse |=
                existingStatement.PreparedInRequest != clientStatement.PreparedInRequest;
            HandleDuplicateParse(server, clientStatement, afterName);
            return;
        }

        if (IsPreparedBySql(name))
        {
            // This Parse uses the client's own name, so that the server itself says whether the name is in use. Later
            // messages wait for that, because an alias would replace the statement that SQL has prepared.
            Aliases?.CloseIfAliased(server, name);
            var isInView = Aliases?.IsInView(name) == true;
            GetPreparer(server).ParseUnderClientName(clientStatement, afterName, mayExist: true, isInView);
            return;
        }

        PrepareAliases(server, clientStatement.Statement.StatementReferences);
        if (Aliases is { ViewState: StatementViewState.InUse })
        {
            Aliases.Register(server, clientStatement.Name);
            GetPreparer(server).ParseUnderClientName(clientStatement, afterName, mayExist: false, isInView: true);
            return;
        }

        GetPreparer(server).Parse(clientStatement);
    }

    /// <summary>Handles a Parse for a name in use, so that the error is the server's own.</summary>
    private void HandleDuplicateParse(
        ServerConnection server,
        ClientStatement clientStatement,
        ReadOnlySpan<byte> afterName
    )
    {
        session.Host.Log.StatementExists(session.LogName, clientStatement.Name);
        GetPreparer(server).EnsurePrepared(Statement.DuplicatePlaceholder);
        session.Counters.ServerParses++;
        new OwnMessages(server, Placement.Instead).Parse(
            Statement.DuplicatePlaceholder.ServerName,
            afterName,
            new()
            {
                IsDuplicate = true,
                Statement = Statement.DuplicatePlaceholder,
                ClientStatement = clientStatement,
            }
        );
    }

    /// <summary>Gives the server the names that the next message deallocates, because it knows others.</summary>
    internal void PrepareDeallocation(ServerConnection server, byte[][] names)
    {
        if (names.Length > 0 && _clientStatements is not null)
            EnsureAliases().PrepareDeallocation(server, names);
    }

    /// <summary>Records a Parse without a name, of which only the beginning may have arrived.</summary>
    internal void OnUnnamedParse(
        ServerConnection server,
        ReadOnlySpan<byte> afterName,
        bool isComplete,
        in SqlAnalysis analysis
    )
    {
        if (!analysis.IsPlain)
            ExclusiveDatabaseCommand.EvictIfExclusive(server, afterName);

        CacheUnnamedAnalysis(analysis);
        PrepareAliases(server, analysis.StatementReferences);
        if (isComplete)
            ClientStatements.SetUnnamed(afterName);
        else
            ClientStatements.SetUnnamedWithoutBody();
        server.Statements.SetUnnamed(ClientStatements);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Parse,
                UnnamedOwner = ClientStatements,
                UnnamedVersion = ClientStatements.UnnamedVersion,
            }
        );
    }

    /// <summary>Records the analysis of a new unnamed statement.</summary>
    internal void CacheUnnamedAnalysis(in SqlAnalysis analysis)
    {
        var rules = session.LexerRules;
        _unnamedAnalysis = new CachedAnalysis(rules);
        _unnamedAnalysis.Set(analysis, rules, session.SchemaEffects);
    }

    /// <summary>
    /// Prepares the server for a Bind or Describe, and records the request. Returns the name to send instead of the
    /// client's; empty if the message can be sent as it is.
    /// </summary>
    /// <param name="bindBody">The body of a Bind.</param>
    internal ReadOnlySpan<byte> HandleBindOrDescribe(
        ServerConnection server,
        RequestKind request,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> bindBody = default
    )
    {
        var analysis = request == RequestKind.Bind ? GetAnalysis(name) : default;
        if (request == RequestKind.Bind && (_portalDeallocates = analysis.HasAny(SqlTraits.DeallocatesStatements)))
            PrepareDeallocation(server, _portalDeallocatedNames = analysis.DeallocatedNames);

        if (request == RequestKind.Bind && session.Lease.Sequences.Values?.TakeSubstitute() is { } substitute)
            return BindSubstitute(server, name, analysis, bindBody, substitute);
        if (name.IsEmpty)
        {
            HandleUnnamedUse(server, request, analysis, bindBody);
            return default;
        }

        if (request == RequestKind.Bind)
            session.Counters.Binds++;

        if (ClientStatements.Find(name) is not { } clientStatement)
        {
            Aliases?.CloseIfAliased(server, name);
            if (request == RequestKind.Bind)
            {
                // The name may have been prepared by SQL.
                session.StateTracker?.Record(StateEffects.Executes);
                session.Lease.PendingCommit.Add(new(default, default, SqlTraits.CommitsByItself), server.Replies);
            }

            server.Replies.OnSent(request);
            return name.StartsWith(Statement.ServerNamePrefix) ? "PGBOUNCER_"u8 : default;
        }

        if (request == RequestKind.Bind)
            RecordAliasExecution(server, clientStatement.Statement.StatementReferences);

        // The statement's own effects come after its Parse.
        var prepared =
            Aliases?.IsInView(clientStatement.Name) == true
                ? null
                : GetPreparer(server).EnsurePrepared(clientStatement);
        if (request == RequestKind.Bind)
            StatementRecorder.OnStatementSent(
                session,
                server,
                analysis,
                clientStatement.Statement.Body,
                bindBody,
                isBound: true
            );

        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = request,
                Statement = clientStatement.Statement,
                ServerStatement = prepared,
                ClientStatement = clientStatement,
            }
        );
        return prepared is null ? clientStatement.Name : clientStatement.Statement.ServerName;
    }

    /// <summary>Binds another text for this one execution.</summary>
    private byte[] BindSubstitute(
        ServerConnection server,
        ReadOnlySpan<byte> name,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> bindBody,
        byte[] body
    )
    {
        var clientStatement = ClientStatements.Find(name);
        var statement = GetPreparer(server).PrepareSubstitute(clientStatement, body);
        var sql = RequestSql.Get(session, FrontendCode.Bind, bindBody);
        StatementRecorder.OnStatementSent(session, server, analysis, sql, bindBody, isBound: true);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Bind,
                Statement = statement,
                ClientStatement = clientStatement,
            }
        );
        return statement.ServerName;
    }

    private void HandleUnnamedUse(
        ServerConnection server,
        RequestKind request,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> bindBody
    )
    {
        if (request == RequestKind.Bind)
        {
            ClientStatements.OnUnnamedBound(server.Replies.IsBatchOpen);
            RecordAliasExecution(server, analysis.StatementReferences);
            var sql = ClientStatements.HasUnnamedBody ? ClientStatements.UnnamedBody : default;
            StatementRecorder.OnStatementSent(session, server, analysis, sql, bindBody, isBound: true);
        }

        UnnamedStatement.EnsureOnServer(server, ClientStatements);
        if (ClientStatements.IsUnnamedDropped)
            UnnamedStatement.OnDroppedUsed(server, request);
        else if (request == RequestKind.Describe)
            server.Replies.OnSent(new PendingRequest { Kind = request, DescribesUnnamed = true });
        else
            server.Replies.OnSent(request);
    }

    /// <summary>Records an Execute, and its reply.</summary>
    internal void HandleExecute(ServerConnection server, bool isUnnamedPortal)
    {
        session.SettingLog.OnExecute(isUnnamedPortal);
        if (!_portalDeallocates || server.Replies.IsIgnoringRequests)
        {
            server.Replies.OnSent(RequestKind.Execute);
            return;
        }

        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Execute,
                MayDeallocate = true,
                OnDeallocated = Aliases?.TrackDeallocation(_portalDeallocatedNames),
            }
        );
    }

    /// <summary>
    /// Records the Close of a statement. True if the message has to be sent; false if the server need not know.
    /// </summary>
    internal bool HandleClose(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (name.IsEmpty)
        {
            ClientStatements.ClearUnnamed();
            server.Statements.ClearUnnamed();
            server.Replies.OnSent(new PendingRequest { Kind = RequestKind.Close, UnnamedOwner = ClientStatements });
            return true;
        }

        var clientStatement = ClientStatements.Find(name);
        if (clientStatement is null && !name.StartsWith(Statement.ServerNamePrefix))
        {
            session.StateTracker?.Record(StateEffects.Deallocates);
            server.Replies.OnSent(RequestKind.Close);
            return true;
        }

        if (clientStatement is not null)
            ClientStatements.Remove(clientStatement);
        if (Aliases?.IsInView(name) == true)
            Aliases.CloseIfAliased(server, name);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Close,
                IsSynthetic = true,
                ClientStatement = clientStatement,
            }
        );
        return false;
    }

    /// <summary>A query with this analysis names a statement that the client has, or that is still aliased.</summary>
    internal bool NeedsAliases(ServerConnection server, in SqlAnalysis analysis)
    {
        foreach (var (name, _) in analysis.StatementReferences)
        {
            if (_clientStatements?.Find(name) is not null || Aliases?.IsAliased(name) == true)
                return session.StateTracker is not null && !server.Replies.IsBatchOpen;
        }

        return false;
    }

    /// <summary>The names of other statements that this one mentions.</summary>
    internal StatementReference[] GetReferences(ReadOnlySpan<byte> name) =>
        name.IsEmpty
            ? _unnamedAnalysis.LastAnalysis.StatementReferences
            : ClientStatements.Find(name)?.Statement.StatementReferences ?? [];

    /// <summary>Prepares aliases for the names that the next message mentions.</summary>
    internal void PrepareAliases(ServerConnection server, StatementReference[] references)
    {
        if (references.Length > 0 && session.StateTracker is not null)
            EnsureAliases().Prepare(server, references);
    }

    /// <summary>Records that the bound statement runs the statements of these names.</summary>
    private void RecordAliasExecution(ServerConnection server, StatementReference[] references)
    {
        if (references.Length == 0 || session.StateTracker is null)
            return;
        PrepareAliases(server, references);
        if (Aliases!.RecordExecution(references))
            (_portalDeallocates, _portalDeallocatedNames) = (true, []);
    }

    /// <summary>The text leaves the statements that the server has under dcp's names.</summary>
    private static bool DeallocatesOnlyClientNames(in SqlAnalysis analysis) =>
        analysis.Details is { DeallocatedNames: [_, ..] names } details
        && (analysis.IndirectEffects & StateEffects.Deallocates) == 0
        && !Array.Exists(details.Steps, step => step.Kind is StepKind.DeallocateAll or StepKind.DiscardAll)
        && !Array.Exists(names, name => name.Length == 0 || name.AsSpan().StartsWith(Statement.ServerNamePrefix));

    private bool IsPreparedBySql(ReadOnlySpan<byte> name) =>
        (session.SqlPrepared.Count > 0 && session.SqlPrepared[Encoding.UTF8.GetString(name)] is not null)
        || (session.StateTracker is { PendingEffects: var effects } && (effects & StateEffects.Prepares) != 0);

    internal StatementAliases EnsureAliases() => Aliases ??= new StatementAliases(session, ClientStatements);
}
