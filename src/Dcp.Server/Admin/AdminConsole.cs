using System.Text;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>
/// The console database <c>pgbouncer</c>, with PgBouncer's commands, columns and messages. It only supports the simple
/// query protocol. One object serves all sessions; each runs on its own reactor.
/// </summary>
internal sealed class AdminConsole(IPoolerControl control) : IConsole
{
    /// <summary>Longest message that is read, in bytes. No command is nearly as long.</summary>
    private const int MaxMessageLength = 16 * 1024;

    private readonly ConsoleStats _stats = new(control);
    private readonly StateCostMonitor _stateCostMonitor = new(control);
    private readonly ClusterMonitor _clusterMonitor = new(control);
    private readonly AvailabilityMonitor _availability = new(control);
    private readonly UserCertificateMonitor _userCertificateMonitor = new(control);

    /// <summary>The number of console sessions. Any thread.</summary>
    internal int ClientCount => _stats.ClientCount;

    /// <summary>Keeps the history and reports problems. Called a few times a second, by one thread.</summary>
    internal void OnHeartbeat()
    {
        _stats.OnHeartbeat();
        _stateCostMonitor.OnHeartbeat();
        _clusterMonitor.OnHeartbeat();
        _availability.OnHeartbeat();
        _userCertificateMonitor.OnHeartbeat();
    }

    public async Task RunAsync(ClientSession session)
    {
        _stats.AddClients(1);
        try
        {
            session.OpenConsole();
            _stats.GetCounters(session.Reactor).ClientLogins++;
            SendWelcome(session);
            await ServeAsync(session);
        }
        finally
        {
            _stats.AddClients(-1);
            control.Host.ResumeIfSuspendedBy(session);
        }
    }

    private async Task ServeAsync(ClientSession session)
    {
        // As in PgBouncer, the rights from the login stay, even if a reload changes admin_users.
        var isAdmin = ConsoleAccess.IsAdmin(session);
        using MessageAssembler assembler = new(MaxMessageLength);
        while (session.CloseReason is null)
        {
            if (!session.Connection.IsCongested && ReadNextQuery(session, assembler) is { } query)
                await ExecuteAsync(session, isAdmin, query);
            else if (session.CloseReason is not null || !await session.WaitForEventAsync())
                return;
        }
    }

    private Task ExecuteAsync(ClientSession session, bool isAdmin, string query)
    {
        session.OnRequest();
        var counters = _stats.GetCounters(session.Reactor);
        counters.Queries++;
        counters.Transactions++;
        var command = CommandParser.Parse(query, control.Cluster is not null);
        ConsoleContext context = new(
            session,
            control,
            _stats,
            _availability,
            isAdmin,
            command ?? new ParsedCommand("", "", null),
            query
        );
        var targetCommand = ParsedTargetCommand.Parse(query, out var isSetTarget);
        return isSetTarget ? CommandTable.RunAsync(context, targetCommand) : CommandTable.RunAsync(context, command);
    }

    /// <summary>The next query; null if there is none, or if the session has ended with a reason.</summary>
    private static string? ReadNextQuery(ClientSession session, MessageAssembler assembler)
    {
        var connection = session.Connection;
        var result = assembler.Next(connection.Input, out var consumed, out var type, out var body);
        string? query = null;
        if (result == AssembleResult.Message)
            query = ParseMessage(session, (FrontendCode)type, body);
        else if (result != AssembleResult.NeedMore)
            Reject(session, "incomplete pkt");
        connection.Consume(consumed);
        return query;
    }

    private static string? ParseMessage(ClientSession session, FrontendCode type, ReadOnlySpan<byte> body)
    {
        switch (type)
        {
            case FrontendCode.Query when QueryMessage.TryParse(body, out var message):
                return Encoding.UTF8.GetString(message.Sql);
            case FrontendCode.Query:
                Reject(session, "incomplete query");
                return null;
            case FrontendCode.Terminate:
                session.Finish(CloseReason.ClientCloseRequest);
                return null;
            case FrontendCode.Parse
            or FrontendCode.Bind
            or FrontendCode.Execute
            or FrontendCode.Describe
            or FrontendCode.Close:
                Reject(session, "extended query protocol not supported by admin console");
                return null;
            default:
                Reject(session, $"unsupported packet type for admin console: {(int)type}");
                return null;
        }
    }

    /// <summary>Sends an error of severity ERROR and ends the session, because the stream cannot continue.</summary>
    private static void Reject(ClientSession session, string message)
    {
        BackendMessages.WriteErrorResponse(session.Connection, ErrorFields.Error(SqlState.ProtocolViolation, message));
        session.Host.Log.ClientError(session.LogName, message);
        session.Finish(CloseReason.FromMessage(message));
    }

    /// <summary>Sends the parameters of a console login. Drivers read the version and the encodings.</summary>
    private static void SendWelcome(ClientSession session)
    {
        var client = session.Connection;
        BackendMessages.WriteAuthenticationOk(client);
        // The number comes first, because drivers parse it. Tools recognize a pooler's console by the word after the
        // slash.
        BackendMessages.WriteParameterStatus(client, "server_version", $"{PgBouncerVersion.Number}/bouncer");
        BackendMessages.WriteParameterStatus(client, "client_encoding", "UTF8");
        BackendMessages.WriteParameterStatus(client, "server_encoding", "UTF8");
        BackendMessages.WriteParameterStatus(client, "DateStyle", "ISO");
        BackendMessages.WriteParameterStatus(client, "TimeZone", "GMT");
        BackendMessages.WriteParameterStatus(client, "standard_conforming_strings", "on");
        BackendMessages.WriteParameterStatus(client, "is_superuser", "on");
        session.Host.CancelKeys.Issue(session);
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        client.Flush();
    }
}
