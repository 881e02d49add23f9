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
internal static class DriverPing
{
    /// <summary>Limit of a test's messages, in bytes. It rules out most other requests without reading them.</summary>
    private const int MaxLength = 128;

    /// <summary>The database must have responded at most this long before the test arrived, or since.</summary>
    private static readonly TimeSpan s_maxSilence = TimeSpan.FromSeconds(1);

    /// <summary>The client's whole input is a statement of nothing but comments and semicolons.</summary>
    internal static bool IsPending(ClientSession session) =>
        session.Connection.Input.Length <= MaxLength && IsEmpty(GetSql(session));

    /// <summary>Withdraws a client from the queue and answers its test. False if it has to keep waiting.</summary>
    internal static bool TryRespond(ClientSession session)
    {
        var pool = session.ServerPool;
        if (
            !IsPending(session)
            || session.Mode == PoolMode.Session
            || session.IsMovingTransaction
            || session.Migration is not null
            || session.Connection.IsCongested
            || session.Host.IsSuspended
            || pool.Constraints.IsPaused
            || pool.WithLock(static state => state.LastResponseAt)
                < session.Waiter.WaitingSince - session.Reactor.ToTicks(s_maxSilence)
            || !pool.TryCancelWait(session.Waiter)
        )
            return false;

        session.Retry?.End();
        session.ReadRouter?.CancelRequest();
        Respond(session);
        return true;
    }

    /// <summary>
    /// The text of the only request in the input, with its terminator; empty if the database might refuse the request.
    /// </summary>
    private static ReadOnlySpan<byte> GetSql(ClientSession session)
    {
        var input = session.Connection.Input;
        if (!session.ToServer.IsBetweenMessages)
            return default;

        var rest = input;
        if (
            SingleStatementBatch.ReadBody(ref rest, FrontendCode.Query, session.ToServer.MaxQueryLength)
            is [_, ..] query
        )
            return rest.IsEmpty ? query : default;

        if (
            !SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out var request)
            || request.Length != input.Length
            // No parameters, and at most one format for the results.
            || request.BindBody[(request.Name.Length + 2)..]
                is not ([0, 0, 0, 0, 0, 0] or [0, 0, 0, 0, 0, 1, 0, 0 or 1])
        )
            return default;

        var parse = request.Name.IsEmpty
            ? request.ParseBody
            : session.ActiveStatements?.ClientStatements.Find(request.Name)?.Statement.Body;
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
        Span<byte> terminated = stackalloc byte[text.Length + 1];
        text.CopyTo(terminated);
        "\n;"u8.CopyTo(terminated[^2..]);
        SqlLexer reader = new(terminated);
        while (reader.Read() && reader.Kind == SqlTokenKind.Semicolon)
        {
            if (reader.Remaining.IsEmpty)
                return true;
        }

        return false;
    }

    private static void Respond(ClientSession session)
    {
        var client = session.Connection;
        var input = client.Input;
        var before = client.UnsentBytes;
        if (SingleStatementBatch.TryRead(input, session.ToServer.MaxLength, out var request))
        {
            if (!request.ParseBody.IsEmpty)
            {
                session.TrackedStatements?.CacheUnnamedAnalysis(session.Planner.Analyze(request.ParseBody));
                session.TrackedStatements?.ClientStatements.SetUnnamed(request.ParseBody);
                BackendMessages.WriteParseComplete(client);
            }

            BackendMessages.WriteBindComplete(client);
            if (request.HasDescribe)
                BackendMessages.WriteNoData(client);
        }
        else
        {
            session.ActiveStatements?.ClientStatements.ClearUnnamed();
        }

        BackendMessages.WriteEmptyQueryResponse(client);
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        var counters = session.Counters;
        counters.LocalResponses++;
        counters.Received += input.Length;
        counters.Sent += client.UnsentBytes - before;
        client.Consume(input.Length);
        client.Flush();
    }
}
