using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Statements that a client has prepared by the protocol and uses by name in SQL (EXECUTE). A server knows them by
/// dcp's names. So for each text that mentions them, the server also prepares them under the client's names, and closes
/// these again when it is in sync, before another client gets it. A name that the client wants to prepare by SQL is
/// lent too, so that the error for a name in use is the server's own.
/// </summary>
internal sealed class StatementLoans(ClientSession session, ClientStatements mine)
{
    /// <summary>The names that the server may have, with the number of the last request that lent each.</summary>
    private readonly Dictionary<byte[], long> _lent = new(StatementName.Comparer);

    /// <summary>The server has names to forget.</summary>
    internal bool IsOpen => _lent.Count > 0;

    internal StatementViewState View { get; set; }

    /// <summary>The server has the client's statement by this name only.</summary>
    internal bool IsShown(ReadOnlySpan<byte> name) => View != StatementViewState.Closed && IsLent(name);

    /// <summary>Notes a Parse with this name for a server that shows the client its statements.</summary>
    internal void Show(ServerConnection server, byte[] name) => _lent[name] = server.Replies.NextNumber;

    /// <summary>
    /// Closes the lent names, with the present batch or the next one. They still count as lent, because a batch that
    /// has failed skips these messages.
    /// </summary>
    internal void CloseAll(ServerConnection server)
    {
        foreach (var name in _lent.Keys)
            Close(server, name);
    }

    /// <summary>Marks all statements of the client as lent, and returns them for the server to prepare.</summary>
    internal IReadOnlyCollection<ClientStatement> LendAll(ServerConnection server)
    {
        session.Counters.ServerParses += mine.Count;
        foreach (var named in mine.All)
            Show(server, named.Name);
        return [.. mine.All];
    }

    /// <summary>One of these names is the client's, or was and is still on the server.</summary>
    internal bool Concerns(Mention[] mentions) =>
        Array.Exists(mentions, mention => mine.Find(mention.Name) is not null || IsLent(mention.Name));

    /// <summary>
    /// Gives the server the client's statements of these names, and removes those that the client does not have. The
    /// next message may use them.
    /// </summary>
    internal void Lend(ServerConnection server, Mention[] mentions, Rewording? rewording = null)
    {
        // A failed transaction can neither prepare nor use anything.
        if (server.Replies.Status == TransactionStatus.Failed)
            return;
        foreach (var mention in WithTheirs(mentions))
        {
            var named = mine.Find(mention.Name);
            if (named is null && !IsLent(mention.Name))
                continue;
            // The server may have the name from before, perhaps for another statement.
            Close(server, mention.Name);
            if (named is null)
                continue;
            Show(server, mention.Name);
            session.Counters.ServerParses++;
            var earlier = mention.Prepares ? null : session.Statements!.On(server).Rewind(named);
            StatementHead.WriteParse(
                server.Connection!,
                mention.Name,
                mention.Prepares ? Statement.Duplicate.Body : named.Statement.Body
            );
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Parse,
                    IsHidden = true,
                    Rewording = rewording,
                }
            );
            earlier?.End();
        }
    }

    /// <summary>Notes that these statements run. True if one of them may deallocate all statements.</summary>
    internal bool Run(Mention[] mentions)
    {
        var takesAll = false;
        foreach (var mention in WithTheirs(mentions))
        {
            if (mention.Prepares || mine.Find(mention.Name) is not { } named)
                continue;
            var facts = session.Gears.FactsOf(named);
            session.FollowedState?.MayRun(facts);
            takesAll |= facts.Has(TextTraits.TakesAll);
        }

        if (takesAll)
            session.Lease.Server!.Statements.Doubt();
        return takesAll;
    }

    /// <summary>Closes a lent name that the client no longer has, because a message uses it.</summary>
    internal void Withdraw(ServerConnection server, ReadOnlySpan<byte> name)
    {
        if (IsLent(name))
            Close(server, name);
    }

    /// <summary>
    /// Makes the server, which is in sync, forget the lent names. False if the session has ended; the server is then
    /// closed.
    /// </summary>
    internal async Task<bool> ReturnAsync()
    {
        var server = session.Lease.Server!;
        CloseAll(server);
        Forget();
        return await ServerQuery.SyncAsync(server) is not { } error
            || session.Lease.Break("could not close prepared statements", error);
    }

    /// <summary>Handles a DEALLOCATE ALL or DISCARD ALL. Later requests of a pipeline lend names after it.</summary>
    internal void Deallocated(ServerConnection server)
    {
        foreach (var (name, request) in _lent)
        {
            if (server.Replies.IsPast(request))
                _lent.Remove(name);
        }

        View = StatementViewState.Closed;
    }

    /// <summary>Forgets all loans, because the server has closed them or is given up.</summary>
    internal void Forget()
    {
        _lent.Clear();
        View = StatementViewState.Closed;
    }

    internal static void Close(ServerConnection server, ReadOnlySpan<byte> name)
    {
        FrontendMessages.WriteClose(server.Connection!, ObjectKind.Statement, name);
        server.Replies.Sent(new PendingRequest { Request = Request.Close, IsHidden = true });
    }

    /// <summary>Sends a Sync, so that an earlier error does not make the server skip later messages.</summary>
    internal static void Sync(ServerConnection server)
    {
        FrontendMessages.WriteSync(server.Connection!);
        server.Replies.Sent(new PendingRequest { Request = Request.Sync, IsHidden = true });
    }

    private bool IsLent(ReadOnlySpan<byte> name) => _lent.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(name);

    /// <summary>Adds the names that these statements mention themselves.</summary>
    private List<Mention> WithTheirs(Mention[] mentions)
    {
        List<Mention> all = [.. mentions];
        for (var i = 0; i < all.Count; i++)
        {
            if (all[i].Prepares || mine.Find(all[i].Name) is not { } named)
                continue;
            foreach (var mention in named.Statement.Mentions)
            {
                if (!all.Exists(other => StatementName.Comparer.Equals(other.Name, mention.Name)))
                    all.Add(mention);
            }
        }

        return all;
    }
}
