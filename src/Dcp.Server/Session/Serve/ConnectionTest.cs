using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Answers the empty statement with which a driver's pool tests a connection, if it would have to wait for a server
/// although the database responds. Otherwise each request of such a pool would queue twice. On the session's reactor.
/// </summary>
internal static class ConnectionTest
{
    /// <summary>Limit of a test's messages, in bytes. It rules out most other requests without reading them.</summary>
    private const int MaxLength = 128;

    /// <summary>The database must have responded at most this long before the test arrived, or since.</summary>
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromSeconds(1);

    /// <summary>The client's whole input is a statement of nothing but comments and semicolons.</summary>
    internal static bool IsWaiting(ClientSession session) =>
        session.Connection.Input.Length <= MaxLength && IsEmpty(TextOf(session));

    /// <summary>Withdraws a client from the queue and answers its test. False if it has to keep waiting.</summary>
    internal static bool TryAnswer(ClientSession session)
    {
        var pool = session.ServerPool;
        if (
            !IsWaiting(session)
            || session.Mode == PoolMode.Session
            || session.IsBetweenHosts
            || session.Moving is not null
            || session.Connection.IsCongested
            || session.Host.IsSuspended
            || pool.Terms.IsPaused
            || pool.UnderLock(static state => state.RespondedAt)
                < session.Waiter.Since - session.Reactor.ToTicks(s_maxSilence)
            || !pool.Withdraw(session.Waiter)
        )
            return false;

        session.Rerun?.End();
        session.Reads?.Drop();
        Answer(session);
        return true;
    }

    /// <summary>
    /// The text of the only request in the input, with its terminator; empty if the database might refuse the request.
    /// </summary>
    private static ReadOnlySpan<byte> TextOf(ClientSession session)
    {
        var input = session.Connection.Input;
        if (!session.ToServer.IsBetweenMessages)
            return default;

        var rest = input;
        if (OneStatement.BodyOf(ref rest, FrontendCode.Query, session.ToServer.LongestQuery) is [_, ..] query)
            return rest.IsEmpty ? query : default;

        if (
            !OneStatement.TryRead(input, session.ToServer.Longest, out var request)
            || request.Length != input.Length
            // No parameters, and at most one format for the results.
            || request.Bind[(request.Name.Length + 2)..] is not ([0, 0, 0, 0, 0, 0] or [0, 0, 0, 0, 0, 1, 0, 0 or 1])
        )
            return default;

        var parse = request.Name.IsEmpty
            ? request.Text
            : session.UsedStatements?.Mine.Find(request.Name)?.Statement.Body;
        return parse is [.. var text, 0, 0] ? text : default;
    }

    private static bool IsEmpty(ReadOnlySpan<byte> text)
    {
        if (
            text is not [< (byte)'A', ..]
            || text.Length > MaxLength
            || text.IndexOf((byte)0) != text.Length - 1
            || !Ascii.IsValid(text)
        )
            return false;

        // A comment without its end is an error. It swallows the added semicolon.
        Span<byte> ended = stackalloc byte[text.Length + 1];
        text.CopyTo(ended);
        "\n;"u8.CopyTo(ended[^2..]);
        SqlReader reader = new(ended);
        while (reader.Read() && reader.Kind == SqlTokenKind.Semicolon)
        {
            if (reader.Rest.IsEmpty)
                return true;
        }

        return false;
    }

    private static void Answer(ClientSession session)
    {
        var client = session.Connection;
        var input = client.Input;
        var before = client.Unsent;
        if (OneStatement.TryRead(input, session.ToServer.Longest, out var request))
        {
            if (!request.Text.IsEmpty)
            {
                session.FollowedStatements?.KeepUnnamed(session.Gears.Read(request.Text));
                session.FollowedStatements?.Mine.SetUnnamed(request.Text);
                BackendMessages.WriteParseComplete(client);
            }

            BackendMessages.WriteBindComplete(client);
            if (request.Describes)
                BackendMessages.WriteNoData(client);
        }
        else
        {
            session.UsedStatements?.Mine.ForgetUnnamed();
        }

        BackendMessages.WriteEmptyQueryResponse(client);
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        var counters = session.Counters;
        counters.OwnAnswers++;
        counters.Received += input.Length;
        counters.Sent += client.Unsent - before;
        client.Consume(input.Length);
        client.Flush();
    }
}
