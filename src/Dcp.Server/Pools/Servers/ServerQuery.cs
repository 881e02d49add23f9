using System.Text;
using Dcp.Net;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Runs dcp's own SQL on a server that owes nothing and belongs to the caller: parameters, reset query, connect_query,
/// questions. No client sees the answer. The connection's owner is not called meanwhile, and is the same afterwards. On
/// the server's reactor.
/// </summary>
/// <remarks>
/// All members return an error if the server has sent one, or cannot be used for another query. Their time limit is
/// server_connect_timeout, unless the caller sets another one; zero is none.
/// </remarks>
internal static class ServerQuery
{
    private const int LongestMessage = 1024 * 1024;

    /// <summary>Runs SQL without reading its rows. Null if it has succeeded.</summary>
    internal static Task<ErrorFields?> RunAsync(ServerConnection server, string sql, TimeSpan? limit = null)
    {
        Send(server, sql);
        return AwaitAsync(server, null, limit);
    }

    /// <summary>Runs SQL, and returns its rows.</summary>
    internal static Task<ServerAnswer> AskAsync(ServerConnection server, string sql, TimeSpan? limit = null)
    {
        Send(server, sql);
        return AwaitRowsAsync(server, limit);
    }

    /// <summary>Runs one statement with one parameter, which the server does not read as SQL.</summary>
    internal static Task<ServerAnswer> AskAsync(
        ServerConnection server,
        string sql,
        string parameter,
        TimeSpan? limit = null
    )
    {
        var connection = server.Connection!;
        FrontendMessages.WriteParse(connection, "", sql);
        FrontendMessages.WriteBind(connection, "", "", [], [Encoding.UTF8.GetBytes(parameter)], []);
        FrontendMessages.WriteDescribe(connection, ObjectKind.Portal, ""u8);
        FrontendMessages.WriteExecute(connection, ""u8);
        FrontendMessages.WriteSync(connection);
        foreach (
            var request in (ReadOnlySpan<Request>)
                [Request.Parse, Request.Bind, Request.Describe, Request.Execute, Request.Sync]
        )
            server.Replies.Sent(request);
        return AwaitRowsAsync(server, limit);
    }

    /// <summary>Runs a statement without parameters that stays prepared on the server, and returns its rows.</summary>
    /// <param name="isSent">The caller has sent it already, with <see cref="Write"/>.</param>
    internal static Task<ServerAnswer> AskAsync(ServerConnection server, Statement statement, bool isSent)
    {
        if (!isSent && !server.Statements.Use(statement))
        {
            server.CloseOldestStatements(server.Pool.Settings.MaxPreparedStatements);
            WriteParse(server, statement);
        }

        if (!isSent)
            Write(server, statement);

        Expect(server);
        return AwaitRowsAsync(server, null);
    }

    /// <summary>Prepares a statement without running it. The caller checks that the server has room for it.</summary>
    internal static Task<ErrorFields?> PrepareAsync(ServerConnection server, Statement statement)
    {
        WriteParse(server, statement);
        return SyncAsync(server);
    }

    /// <summary>Sends a statement that the server has prepared. The queue of replies does not know of it yet.</summary>
    internal static void Write(ServerConnection server, Statement statement)
    {
        FrontendMessages.WriteBind(server.Connection!, ""u8, statement.ServerName, [0, 0, 0, 0, 0, 0]);
        FrontendMessages.WriteExecute(server.Connection!, ""u8);
        FrontendMessages.WriteSync(server.Connection!);
    }

    /// <summary>Adds the messages of <see cref="Write"/> to the queue of replies.</summary>
    internal static void Expect(ServerConnection server)
    {
        server.Replies.Sent(Request.Bind);
        server.Replies.Sent(Request.Execute);
        server.Replies.Sent(Request.Sync);
    }

    /// <summary>Ends a batch of messages that the caller has written, and waits for their replies.</summary>
    internal static async Task<ErrorFields?> SyncAsync(ServerConnection server) =>
        (await FinishBatchAsync(server)).Error;

    /// <inheritdoc cref="SyncAsync"/>
    internal static Task<ServerAnswer> FinishBatchAsync(ServerConnection server)
    {
        FrontendMessages.WriteSync(server.Connection!);
        server.Replies.Sent(Request.Sync);
        return AwaitRowsAsync(server, null);
    }

    /// <summary>Reads and drops the rest of an answer that was meant for another reader.</summary>
    internal static Task<ErrorFields?> DropAnswerAsync(ServerConnection server, TimeSpan limit) =>
        AwaitAsync(server, null, limit);

    private static void WriteParse(ServerConnection server, Statement statement)
    {
        server.Statements.Add(statement);
        FrontendMessages.WriteParse(server.Connection!, statement.ServerName, statement.Body);
        server.Replies.Sent(
            new PendingRequest
            {
                Request = Request.Parse,
                IsHidden = true,
                Statement = statement,
            }
        );
    }

    private static void Send(ServerConnection server, string sql)
    {
        FrontendMessages.WriteQuery(server.Connection!, sql);
        server.Replies.Sent(Request.Query);
    }

    private static async Task<ServerAnswer> AwaitRowsAsync(ServerConnection server, TimeSpan? limit)
    {
        ServerAnswer answer = new();
        answer.Error = await AwaitAsync(server, answer, limit);
        return answer;
    }

    private static async Task<ErrorFields?> AwaitAsync(ServerConnection server, ServerAnswer? answer, TimeSpan? limit)
    {
        var connection = server.Connection!;
        var owner = connection.Owner;
        Signal signal = new(server.Reactor);
        connection.Owner = signal;
        var time = limit ?? server.Pool.Settings.ConnectTimeout;
        using Deadline deadline = new(signal, time > TimeSpan.Zero ? time : null);
        using MessageAssembler assembler = new(LongestMessage);
        try
        {
            connection.Flush();
            ErrorFields? error = null;
            var isOver = false;
            while (true)
            {
                while (!isOver && Read(server, assembler, answer, ref error) is { } isLast)
                    isOver = isLast;
                if (isOver && server.Replies.IsBusy)
                    return error;
                // Notifications and other unasked messages may follow. The last one may be incomplete.
                if (isOver && UnaskedMessages.Read(server) is { } reason)
                    return error ?? Lost(reason, server.HasSentShutdown ? SqlState.AdminShutdown : null);
                if (isOver && connection.Input.IsEmpty)
                    return error ?? (server.IsQuiet ? null : server.Loss);
                if (deadline.IsOver)
                    return Lost("query timeout");
                if (!connection.IsAlive)
                    return error ?? server.Loss;
                await signal.WaitAsync();
            }
        }
        catch (Exception exception)
        {
            // An error in dcp. The server is closed, and the caller frees its place.
            server.Pool.Set.Log.InternalError(exception, server.LogName);
            connection.Break();
            return Lost("internal error");
        }
        finally
        {
            // A connection that was closed meanwhile has no owner any more.
            if (ReferenceEquals(connection.Owner, signal))
                connection.Owner = owner;
        }
    }

    private static ErrorFields Lost(string message, string? state = null) =>
        ErrorFields.Fatal(state ?? SqlState.ConnectionFailure, message);

    /// <summary>Reads one message. True if it was the last one, null if there is none.</summary>
    private static bool? Read(
        ServerConnection server,
        MessageAssembler assembler,
        ServerAnswer? answer,
        ref ErrorFields? error
    )
    {
        var connection = server.Connection!;
        var result = assembler.Next(connection.Input, out var consumed, out var type, out var body);
        var isMissing = result == AssembleResult.NeedMore;
        var isExpected =
            isMissing
            || (result == AssembleResult.Message && Receive(server, (BackendCode)type, body, answer, ref error));
        connection.Consume(consumed);
        if (!isExpected)
            error = Lost("unexpected answer from server");
        return isMissing ? null : !isExpected || (BackendCode)type == BackendCode.ReadyForQuery;
    }

    /// <summary>Handles a message. False if it does not belong to the answer, or cannot be read.</summary>
    private static bool Receive(
        ServerConnection server,
        BackendCode code,
        ReadOnlySpan<byte> body,
        ServerAnswer? answer,
        ref ErrorFields? error
    )
    {
        switch (code)
        {
            case BackendCode.ReadyForQuery:
                return body.Length == 1 && server.Replies.Ready((TransactionStatus)body[0]);
            case BackendCode.ErrorResponse when error is null && !ErrorFields.TryParse(body, out error):
                return false;
            case BackendCode.ParameterStatus when ParameterStatusMessage.TryParse(body, out var status):
                server.Follow(Encoding.UTF8.GetString(status.Name), Encoding.UTF8.GetString(status.Value));
                break;
            case BackendCode.RowDescription or BackendCode.DataRow when answer?.Add(code, body) == false:
                return false;
            case BackendCode.NotificationResponse:
                server.Notified?.Invoke(body);
                break;
            case BackendCode.CommandComplete:
                answer?.Completed += 1;
                if (CommandTag.TakesAllStatements(body))
                    server.Replies.Deallocated(null);
                break;
        }

        return server.Replies.Received(code);
    }
}
