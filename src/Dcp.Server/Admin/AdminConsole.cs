using System.Text;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>
/// The console database <c>pgbouncer</c>, with PgBouncer's commands, columns and messages. It only supports the simple
/// query protocol. One object serves all sessions; each runs on its own reactor.
/// </summary>
internal sealed class AdminConsole(IPoolerControl control) : IConsole
{
    /// <summary>Longest message that is read, in bytes. No command is nearly as long.</summary>
    private const int LongestMessage = 16 * 1024;

    private readonly ConsoleStats _stats = new(control);
    private readonly ExpensiveState _expensiveState = new(control);
    private int _clients;

    /// <summary>The number of console sessions. Any thread.</summary>
    internal int Clients => Volatile.Read(ref _clients);

    /// <summary>Keeps the history and reports high costs. Called a few times a second, by one thread.</summary>
    internal void Care()
    {
        _stats.Care();
        _expensiveState.Care();
    }

    public async Task RunAsync(ClientSession session)
    {
        Interlocked.Increment(ref _clients);
        try
        {
            session.Begin(Activity.None);
            session.State = ClientState.Idle;
            _stats.Own(session.Reactor).ClientLogins++;
            ConsoleWelcome.Write(session);
            await ServeAsync(session);
        }
        finally
        {
            Interlocked.Decrement(ref _clients);
            control.Host.ResumeFrom(session);
        }
    }

    private async Task ServeAsync(ClientSession session)
    {
        // As in PgBouncer, the rights from the login stay, even if a reload changes admin_users.
        var isAdmin = Access.IsAdmin(session);
        using MessageAssembler assembler = new(LongestMessage);
        while (session.CloseReason is null)
        {
            if (!session.Connection.IsCongested && Next(session, assembler) is { } query)
                await ExecuteAsync(session, isAdmin, query);
            else if (session.CloseReason is not null || !await session.PauseAsync())
                return;
        }
    }

    private Task ExecuteAsync(ClientSession session, bool isAdmin, string query)
    {
        session.RequestedAt = session.Reactor.Now;
        var counters = _stats.Own(session.Reactor);
        counters.Queries++;
        counters.Transactions++;
        var text = CommandParser.Parse(query, control.Cluster is not null);
        ConsoleCall call = new(session, control, _stats, isAdmin, text ?? new CommandText("", "", null), query);
        var target = TargetCommandText.Parse(query, out var isTarget);
        return isTarget ? CommandTable.RunAsync(call, target) : CommandTable.RunAsync(call, text);
    }

    /// <summary>The next query; null if there is none, or if the session has ended with a reason.</summary>
    private static string? Next(ClientSession session, MessageAssembler assembler)
    {
        var connection = session.Connection;
        var result = assembler.Next(connection.Input, out var consumed, out var type, out var body);
        string? query = null;
        if (result == AssembleResult.Message)
            query = Read(session, (FrontendCode)type, body);
        else if (result != AssembleResult.NeedMore)
            Refuse(session, "incomplete pkt");
        connection.Consume(consumed);
        return query;
    }

    private static string? Read(ClientSession session, FrontendCode type, ReadOnlySpan<byte> body)
    {
        switch (type)
        {
            case FrontendCode.Query when QueryMessage.TryParse(body, out var message):
                return Encoding.UTF8.GetString(message.Sql);
            case FrontendCode.Query:
                Refuse(session, "incomplete query");
                return null;
            case FrontendCode.Terminate:
                session.Finish("client close request");
                return null;
            case FrontendCode.Parse
            or FrontendCode.Bind
            or FrontendCode.Execute
            or FrontendCode.Describe
            or FrontendCode.Close:
                Refuse(session, "extended query protocol not supported by admin console");
                return null;
            default:
                Refuse(session, $"unsupported packet type for admin console: {(int)type}");
                return null;
        }
    }

    /// <summary>Sends an error of severity ERROR and ends the session, because the stream cannot continue.</summary>
    private static void Refuse(ClientSession session, string message)
    {
        BackendMessages.WriteErrorResponse(session.Connection, ErrorFields.Error(SqlState.ProtocolViolation, message));
        session.Host.Log.ClientError(session.LogName, message);
        session.Finish(message);
    }
}
