using System.Buffers.Binary;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Queries that dcp sends in a changed form: a refused one, one that uses prepared statements by the client's own
/// names, and one that must see the client's startup parameters after a RESET.
/// </summary>
internal static class Rewriting
{
    /// <summary>
    /// The text has to be refused, or uses the client's names for prepared statements. <see cref="StartupValues"/>
    /// knows about the third case.
    /// </summary>
    /// <param name="sql">A text that is not plain.</param>
    internal static bool Wants(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in TextFacts facts
    ) =>
        session.FollowedState is not null
        && (RefusalOf(session, server, sql, facts) is not null || MentionsOf(session, server, facts) is not null);

    /// <summary>The error for a text that may not be run on this server; null for all others.</summary>
    internal static ErrorFields? RefusalOf(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in TextFacts facts
    ) =>
        (session.Reads is { } reads ? StandbyGuard.RefusalOf(reads, server, sql, facts) : null)
        ?? session.FollowedState?.RefusalOf(server, facts)
        ?? ErrorOfMissing(session, server, facts);

    /// <summary>The request in front may be sent in a changed form.</summary>
    internal static bool MayChange(ClientSession session, ServerConnection server)
    {
        if (
            !RetryRequest.TryNext(session.Connection.Input, out var type, out var sql, out _)
            || type != FrontendCode.Query
        )
            return false;

        var facts = session.Gears.InFront(sql);
        return RefusalOf(session, server, sql, facts) is not null
            || facts.Mentions.Length > 0
            || (facts.MayReset && !facts.Has(TextTraits.Answerable));
    }

    /// <summary>
    /// Sends a changed form of the query in front to a server that owes nothing, and removes the query from the
    /// client's input. False if the query can be sent as it is.
    /// </summary>
    internal static bool Send(ClientSession session, ServerConnection server)
    {
        var input = session.Connection.Input;
        if (input[0] != (byte)FrontendCode.Query)
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]) + 1;
        if (length > input.Length)
            return false;
        var sql = input[MessageScanner.HeaderSize..length];
        var gears = session.Gears;
        var facts = gears.InFront(sql);
        if (RefusalOf(session, server, sql, facts) is { } refusal)
        {
            RefusedRequest.SendQuery(server, refusal);
        }
        else if (MentionsOf(session, server, facts) is { } mentions)
        {
            gears.Passes(Request.Query, sql, sql.Length, isFollowed: true);
            session.Statements!.Query(server, mentions, input[..length], facts);
        }
        else if (session.StartupValues?.Reworded(sql, facts, server.Pool.Database.Effects.Names) is { } reworded)
        {
            gears.Passes(Request.Query, sql, sql.Length, isFollowed: true);
            session.Statements?.Ran(facts);
            session.FollowedState?.Ledger?.Doubt();
            FrontendMessages.WriteQuery(server.Connection!, reworded.Sql);
            server.Replies.Sent(
                new PendingRequest
                {
                    Request = Request.Query,
                    TakesAll = facts.Has(TextTraits.TakesAll),
                    Rewording = reworded,
                }
            );
        }
        else
        {
            return false;
        }

        session.Connection.Consume(length);
        session.Counters.Received += length;
        session.Lease.Watch?.Took(length);
        session.Lease.QueryStarted();
        server.Connection!.Flush();
        return true;
    }

    /// <summary>
    /// The error for an EXECUTE of a statement that this server could not prepare. The client still has it, so it gets
    /// the reason instead of "does not exist".
    /// </summary>
    private static ErrorFields? ErrorOfMissing(ClientSession session, ServerConnection server, in TextFacts facts)
    {
        if (
            session.Prepared.Count == 0
            || facts.Mentions is not [{ Prepares: false, Name: var bytes }]
            || server.Replies.Status == TransactionStatus.Failed
        )
            return null;

        var name = Encoding.UTF8.GetString(bytes);
        var isMissing =
            server.Prepared.Find(name) is null && ((session.FollowedState?.Seen ?? 0) & StateEffects.Prepares) == 0;
        return isMissing ? session.Prepared.Find(name)?.Error : null;
    }

    /// <summary>The client's names that the text uses; null if the server need not know any of them.</summary>
    private static Mention[]? MentionsOf(ClientSession session, ServerConnection server, in TextFacts facts)
    {
        if (
            facts.Mentions.Length == 0
            || session.FollowedState is null
            || session.FollowedStatements is not { } statements
        )
            return null;

        var mentions = statements.Mentioned(server, facts);
        return mentions.Length > 0 && statements.Loans!.Concerns(mentions) ? mentions : null;
    }
}
