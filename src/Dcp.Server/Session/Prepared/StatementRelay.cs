using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Prepared statements of a client whose server changes. dcp replaces the client's name for a statement with the name
/// that all servers use, and has a server prepare the statement first if needed. The client does not see the answers to
/// that, and dcp itself answers requests that need no work on the server. <see cref="ReplyQueue"/> keeps all replies in
/// order. A name that the client never prepared is sent unchanged, so that the error is PostgreSQL's own. One for each
/// client.
/// </summary>
internal sealed class StatementRelay(ClientSession session)
{
    private KeptFacts _unnamed;

    /// <summary>The client's statement that the unnamed one deallocates; null if that does anything else.</summary>
    private ClientStatement? _deallocates;
    private ClientStatements? _mine;
    private StatementScope? _scope;

    /// <summary>Created for the first statement, as many clients prepare none.</summary>
    internal ClientStatements Mine => _mine ??= Begin(new ClientStatements(session.Id));

    /// <summary>The settings by which the client's session reads the texts that it prepares.</summary>
    internal StatementScope Scope => _scope ??= Begin(new StatementScope(session));

    private T Begin<T>(T part)
    {
        session.UsedStatements = this;
        return part;
    }

    internal bool IsOnlyAtServer => _mine is { IsOnlyAtServer: true };

    /// <summary>Notes a simple query, which ends the unnamed statement.</summary>
    internal void Ran(in TextFacts facts)
    {
        _mine?.ForgetUnnamed();
        See(facts, default);
    }

    private void See(in TextFacts facts, ReadOnlySpan<byte> bind)
    {
        if (facts.Details is null && facts.All == StateEffects.None)
            return;
        (facts.Has(TextTraits.Ordinary) && !facts.Has(TextTraits.Data) ? _scope : Scope)?.See(facts, bind);

        // No command tag confirms a DEALLOCATE ALL in a function, or one that ends a query whose commit fails.
        var mayDeallocate = (facts.All & StateEffects.Deallocates) != 0 || facts.Has(TextTraits.TakesAll);
        if (mayDeallocate && facts.Details?.Deallocates is null)
            session.Lease.Server?.Statements.Doubt();

        // A new function or table may hide the one that a prepared statement uses.
        if (facts.Details is { Changes.Length: > 0 } && !facts.Has(TextTraits.Data | TextTraits.Routine))
            session.Host.Statements.SchemaChanged();
    }

    internal StatementPreparer On(ServerConnection server) => new(session, Scope, server);

    internal void TransactionOver() => _scope?.TransactionOver();

    /// <summary>
    /// The client's statements that the server has under the client's own names at present; null before the first.
    /// </summary>
    internal StatementLoans? Loans { get; private set; }

    /// <summary>The facts of the statement of this name; the default if the client has none.</summary>
    internal TextFacts FactsOf(ReadOnlySpan<byte> name) =>
        !name.IsEmpty ? (Mine.Find(name) is { } named ? session.Gears.FactsOf(named) : default)
        : Mine.KeepsUnnamed && _deallocates is null
            ? _unnamed.Of(Mine.Unnamed, session.Gears.Rules, session.Gears.Names)
        : _unnamed.Last;

    /// <summary>The client has reached its limit for prepared statements.</summary>
    internal bool IsFull => Mine.Size >= StatementLimits.MostMemory;

    /// <summary>The last bound portal runs a statement that may deallocate all statements.</summary>
    internal bool BoundTakesAll { get; private set; }

    /// <summary>The statement that the last bound portal deallocates.</summary>
    internal ClientStatement? BoundDeallocates { get; private set; }

    /// <summary>Notes an ALTER or DROP. It only matters to clients that accept a server's old copies.</summary>
    internal void SchemaChanged()
    {
        if (session.FollowedState is null)
            session.Host.Statements.SchemaChanged();
    }

    /// <summary>
    /// The replacement for a message depends on an earlier one that the server has not answered. Only a Parse needs
    /// <paramref name="afterName"/>.
    /// </summary>
    internal bool DependsOnAnswers(
        ServerConnection server,
        FrontendCode type,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> afterName
    )
    {
        var replies = server.Replies;
        if (replies.MayTakeAll)
        {
            // The server may hold back its answer until it is asked to flush.
            FrontendMessages.WriteFlush(server.Connection!);
            return true;
        }

        // Names cannot be lent in a failed transaction, so the transaction's state has to be known.
        if (
            Loans is not null
            && type is FrontendCode.Bind or FrontendCode.Describe
            && replies.HasEarlier
            && MentionsOf(name).Length > 0
        )
            return true;
        if (IsUnsettled(server, type, name, afterName))
            return true;
        return IsCompared(server, type, name) && AwaitsShape(server, name);
    }

    private bool IsUnsettled(
        ServerConnection server,
        FrontendCode type,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> afterName
    )
    {
        var replies = server.Replies;
        if (name.IsEmpty)
            return type != FrontendCode.Parse && replies.IsUnnamedUnsettled;
        if (!replies.HasEarlier)
            return false;
        var named = type is FrontendCode.Bind or FrontendCode.Describe ? Mine.Find(name) : null;
        var isPresent = named is not null && On(server).Find(named) is not null;

        // If the transaction has failed, the server could not replace its copy.
        if (named is not null && !isPresent && server.Statements.Has(named.Statement))
            return true;
        if (!replies.IsUnsettled(default, null, any: true))
            return false;
        var statement = type == FrontendCode.Parse ? Scope.Intern(afterName) : named?.Statement;
        var evicts =
            statement is not null
            && !isPresent
            && server.Statements.Count >= session.Host.Settings.MaxPreparedStatements;
        return replies.IsUnsettled(name, statement, evicts);
    }

    /// <summary>The message fails if the statement's columns are no longer those that the client prepared.</summary>
    private bool IsCompared(ServerConnection server, FrontendCode type, ReadOnlySpan<byte> name) =>
        type == FrontendCode.Bind
        || (type == FrontendCode.Describe && Mine.Find(name) is { } named && On(server).HasFixedShape(named));

    /// <summary>
    /// True if the server has to describe the statement before it runs it for the first time. The client already knows
    /// the columns, and this server may have prepared the statement after a change of the schema.
    /// </summary>
    private bool AwaitsShape(ServerConnection server, ReadOnlySpan<byte> name)
    {
        var named = name.IsEmpty ? null : Mine.Find(name);
        var isNeeded = name.IsEmpty
            ? Mine.UnnamedShape != ResultShape.Unknown && UnnamedShapeAt(server) == ResultShape.Unknown
            : named is not null && Loans?.IsShown(name) != true && On(server).NeedsDescription(named);
        if (!isNeeded || !Mine.HasAll(MentionsOf(name)))
            return false;
        if (!server.Replies.IsAskedToDescribe)
        {
            Lend(server, MentionsOf(name));
            if (named is null)
                DescribeUnnamed(server);
            else
                On(server).Describe(On(server).Ensure(named));
        }

        FrontendMessages.WriteFlush(server.Connection!);
        return true;
    }

    private void DescribeUnnamed(ServerConnection server)
    {
        EnsureUnnamed(server);
        FrontendMessages.WriteDescribe(server.Connection!, ObjectKind.Statement, []);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Describe,
                IsHidden = true,
                IsOfUnnamed = true,
            }
        );
    }

    /// <summary>
    /// The server's columns for the statement differ from those that the client prepared. That is an error, as it would
    /// be on a single server.
    /// </summary>
    internal bool IsChanged(ServerConnection server, FrontendCode type, ReadOnlySpan<byte> name)
    {
        if (!IsCompared(server, type, name))
            return false;
        if (name.IsEmpty)
            return !ResultShape.Matches(Mine.UnnamedShape, UnnamedShapeAt(server)) && Mine.HasAll(MentionsOf(name));
        return Mine.Find(name) is { } named && Mine.HasAll(named.Statement.Mentions) && On(server).IsChanged(named);
    }

    private long UnnamedShapeAt(ServerConnection server) =>
        server.Statements.HasUnnamedOf(Mine) ? server.Statements.UnnamedShape : ResultShape.Unknown;

    /// <summary>A Bind of this statement needs nothing but the server's name for it.</summary>
    internal bool IsReady(ServerConnection server, ClientStatement named) =>
        Loans is null && On(server).Accepted(named) is { } copy && ResultShape.Matches(named.Shape, copy.Shape);

    /// <summary>The client is about to prepare a statement, and will get a copy that the server already has.</summary>
    internal bool IsAt(ServerConnection server, ReadOnlySpan<byte> afterName) =>
        session.FollowedState is null && server.Statements.Count > 0 && server.Statements.Has(Scope.Intern(afterName));

    /// <summary>The error for a statement that is refused; null for all others.</summary>
    internal ErrorFields? RefusalOf(ServerConnection server, ReadOnlySpan<byte> sql, in TextFacts facts) =>
        Rewriting.RefusalOf(session, server, sql, facts);

    /// <summary>
    /// Handles a complete Parse with a name; <paramref name="afterName"/> is the part of its body after the name. Not
    /// every Parse has to be sent.
    /// </summary>
    internal void Parse(ServerConnection server, ReadOnlySpan<byte> name, ReadOnlySpan<byte> afterName)
    {
        session.Counters.ClientParses++;
        var named = Scope.Prepare(Mine, name, afterName);
        if (Mine.Find(name) is { } earlier)
        {
            earlier.IsDuplicated |= earlier.PreparedIn != named.PreparedIn;
            ParseAgain(server, named, afterName);
            return;
        }

        Mine.Add(named);
        if (IsPreparedBySql(name))
        {
            // This Parse uses the client's own name, so that the server itself says whether the name is in use.
            Send(server, name, afterName);
            server.Replies.Sent(new PendingRequest { Request = Request.Parse, Named = named });
            StatementLoans.Close(server, name);
            On(server).Ensure(named);
            return;
        }

        Lend(server, named.Statement.Mentions);
        if (Loans is { View: StatementViewState.InUse })
        {
            Loans.Show(server, named.Name);
            Send(server, name, afterName);
            server.Replies.Sent(new PendingRequest { Request = Request.Parse, Named = named });
            return;
        }

        On(server).Parse(named);
    }

    /// <summary>Handles a Parse for a name in use, so that the error is the server's own.</summary>
    private void ParseAgain(ServerConnection server, ClientStatement named, ReadOnlySpan<byte> afterName)
    {
        session.Host.Log.StatementExists(session.LogName, named.Name);
        On(server).Ensure(Statement.Duplicate);
        Send(server, Statement.Duplicate.ServerName, afterName);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Parse,
                IsDuplicate = true,
                Statement = Statement.Duplicate,
                Named = named,
            }
        );
    }

    /// <summary>
    /// Handles a DEALLOCATE of a statement that the server knows by another name: the server gets a query with a name
    /// that it knows. False if the client has no such name.
    /// </summary>
    internal bool Deallocate(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (Mine.Find(name) is not { } named)
            return false;
        On(server).Ensure(Statement.Duplicate);
        FrontendMessages.WriteQuery(server.Connection!, Deallocation.OfDuplicate);
        Mine.ForgetUnnamed();
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Query,
                TakesAll = true,
                IsDeallocation = true,
                Named = named,
                Statement = Statement.Duplicate,
            }
        );
        return true;
    }

    /// <summary>
    /// Notes a Parse without a name, of which only the beginning may have arrived. True if another message was sent
    /// instead; false if it can be sent as it is.
    /// </summary>
    internal bool ParseUnnamed(ServerConnection server, ReadOnlySpan<byte> afterName, bool whole, in TextFacts facts)
    {
        if (!facts.IsPlain)
            DatabaseCommand.See(server, afterName);

        KeepUnnamed(facts);
        Lend(server, facts.Mentions);
        var replaced = _deallocates is not null;
        if (replaced)
        {
            byte[] other = [.. Deallocation.OfDuplicate, 0, 0, 0];
            afterName = other;
            StatementHead.WriteParse(server.Connection!, [], afterName);
        }

        if (whole)
            Mine.SetUnnamed(afterName);
        else
            Mine.SetUnnamedUnkept();
        server.Statements.SetUnnamed(Mine);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Parse,
                UnnamedOf = Mine,
                UnnamedVersion = Mine.UnnamedVersion,
            }
        );
        return replaced;
    }

    /// <summary>Notes the facts of a new unnamed statement.</summary>
    internal void KeepUnnamed(in TextFacts facts)
    {
        var rules = session.Gears.Rules;
        _unnamed = new KeptFacts(rules);
        _unnamed.Keep(facts, rules, session.Gears.Names);
        _deallocates = facts.Details?.Deallocates is { } name ? Mine.Find(name) : null;
    }

    /// <summary>Handles a Parse that was collected because it is longer than the client's input buffer.</summary>
    internal void ParseLong(ServerConnection server, ReadOnlySpan<byte> name, ReadOnlySpan<byte> afterName)
    {
        var facts = session.Gears.Read(afterName);
        if (RefusalOf(server, afterName, facts) is { } refusal)
            RefusedRequest.SendParse(server, refusal);
        else if (!name.IsEmpty)
            Parse(server, name, afterName);
        else if (!ParseUnnamed(server, afterName, whole: true, facts))
            StatementHead.WriteParse(server.Connection!, [], afterName);
    }

    /// <summary>
    /// Prepares the server for a Bind or Describe, and notes it. Returns the name to send instead of the client's;
    /// empty if the message can be sent as it is.
    /// </summary>
    /// <param name="bind">The body of a Bind.</param>
    internal ReadOnlySpan<byte> Use(
        ServerConnection server,
        Request request,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> bind = default
    )
    {
        var facts = request == Request.Bind ? FactsOf(name) : default;
        if ((facts.All & StateEffects.Lists) != 0)
            StatementView.ShowWithin(session, server);
        if (name.IsEmpty)
        {
            UseUnnamed(server, request, facts, bind);
            return default;
        }

        if (request == Request.Bind)
        {
            session.Counters.Binds++;
            BoundDeallocates = null;
        }

        if (Mine.Find(name) is not { } named)
        {
            Loans?.Withdraw(server, name);
            if (request == Request.Bind)
            {
                BoundTakesAll = false;
                // The name may have been prepared by SQL.
                session.FollowedState?.Ran(StateEffects.Executes);
            }

            server.Replies.Sent(request);
            return name.StartsWith(Statement.Prefix) ? "PGBOUNCER_"u8 : default;
        }

        if (request == Request.Bind)
        {
            BoundTakesAll = facts.Has(TextTraits.TakesAll);
            Run(server, named.Statement.Mentions);
        }

        // The statement's own effects come after its Parse.
        var copy = Loans?.IsShown(named.Name) == true ? null : On(server).Ensure(named);
        if (request == Request.Bind)
        {
            session.FollowedState?.Ran(facts, bind, isBound: true);
            See(facts, bind);
        }

        server.Replies.Sent(
            new PendingRequest
            {
                Request = request,
                Statement = named.Statement,
                Copy = copy,
                Named = named,
            }
        );
        return copy is null ? named.Name : named.Statement.ServerName;
    }

    private void UseUnnamed(ServerConnection server, Request request, in TextFacts facts, ReadOnlySpan<byte> bind)
    {
        if (request == Request.Bind)
        {
            BoundTakesAll = facts.Has(TextTraits.TakesAll);
            BoundDeallocates = _deallocates;
            if (BoundDeallocates is not null)
                On(server).Ensure(Statement.Duplicate);

            if (server.Replies.IsBatchOpen)
                Mine.UsedAtOnce();

            session.FollowedState?.Ran(facts, bind, isBound: true);
            Run(server, facts.Mentions);
            See(facts, bind);
        }

        EnsureUnnamed(server);
        if (request == Request.Describe)
            server.Replies.Sent(new PendingRequest { Request = request, IsOfUnnamed = true });
        else
            server.Replies.Sent(request);
    }

    /// <summary>
    /// Notes the Close of a statement. True if the message has to be sent; false if the server need not know.
    /// </summary>
    internal bool Close(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (name.IsEmpty)
        {
            Mine.ForgetUnnamed();
            server.Statements.ForgetUnnamed();
            server.Replies.Sent(new PendingRequest { Request = Request.Close, UnnamedOf = Mine });
            return true;
        }

        var named = Mine.Find(name);
        if (named is null && !name.StartsWith(Statement.Prefix))
        {
            session.FollowedState?.Ran(StateEffects.Deallocates);
            server.Replies.Sent(Request.Close);
            return true;
        }

        if (named is not null)
            Mine.Remove(named);
        if (Loans?.IsShown(name) == true)
            Loans.Withdraw(server, name);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Close,
                IsMade = true,
                Named = named,
            }
        );
        return false;
    }

    /// <summary>The names in a query's text, if the server may need to know one of them.</summary>
    internal Mention[] Mentioned(ServerConnection server, in TextFacts facts)
    {
        if ((Mine.Count == 0 && Loans is not { IsOpen: true } && !server.Replies.IsBusy) || server.Replies.IsBatchOpen)
            return [];
        MakeLoans();
        return facts.Mentions;
    }

    /// <summary>Sends a query that uses the client's names, to a server that owes nothing.</summary>
    internal void Query(ServerConnection server, Mention[] mentions, ReadOnlySpan<byte> message, in TextFacts facts)
    {
        LentNames rewording = new();
        Loans!.Lend(server, mentions, rewording);
        StatementLoans.Sync(server);
        server.Connection!.Write(message);
        Ran(facts);
        var takesAll = Loans.Run(mentions) | facts.Has(TextTraits.TakesAll);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Query,
                TakesAll = takesAll,
                Rewording = rewording,
            }
        );
    }

    private Mention[] MentionsOf(ReadOnlySpan<byte> name) =>
        name.IsEmpty ? _unnamed.Last.Mentions : Mine.Find(name)?.Statement.Mentions ?? [];

    /// <summary>Lends the names that the next message mentions.</summary>
    private void Lend(ServerConnection server, Mention[] mentions)
    {
        if (mentions.Length > 0 && session.FollowedState is not null)
            MakeLoans().Lend(server, mentions);
    }

    /// <summary>Notes that the bound statement runs the statements of these names.</summary>
    private void Run(ServerConnection server, Mention[] mentions)
    {
        if (mentions.Length == 0 || session.FollowedState is null)
            return;
        Lend(server, mentions);
        BoundTakesAll |= Loans!.Run(mentions);
    }

    private bool IsPreparedBySql(ReadOnlySpan<byte> name) =>
        (session.Prepared.Count > 0 && session.Prepared[Encoding.UTF8.GetString(name)] is not null)
        || (session.FollowedState is { Seen: var seen } && (seen & StateEffects.Prepares) != 0);

    internal StatementLoans MakeLoans() => Loans ??= new StatementLoans(session, Mine);

    private void EnsureUnnamed(ServerConnection server)
    {
        if (server.Statements.HasUnnamedOf(Mine))
            return;
        if (Mine.KeepsUnnamed)
        {
            server.Statements.SetUnnamed(Mine);
            StatementHead.WriteParse(server.Connection!, [], Mine.Unnamed);
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Parse,
                    IsHidden = true,
                    UnnamedOf = Mine,
                    UnnamedVersion = Mine.UnnamedVersion,
                }
            );
        }
        else if (!server.Statements.HasNoUnnamed)
        {
            // The server has another client's unnamed statement. Once it is closed, the error is the server's own.
            server.Statements.ForgetUnnamed();
            FrontendMessages.WriteClose(server.Connection!, ObjectKind.Statement, []);
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Close,
                    IsHidden = true,
                    UnnamedOf = Mine,
                }
            );
        }
    }

    private void Send(ServerConnection server, ReadOnlySpan<byte> name, ReadOnlySpan<byte> afterName)
    {
        session.Counters.ServerParses++;
        StatementHead.WriteParse(server.Connection!, name, afterName);
    }
}
