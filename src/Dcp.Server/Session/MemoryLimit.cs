using Dcp.Server.PreparedStatements;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Refuses clients that ask for more than the <see cref="MemoryBudget"/> has left, so that the others are still served.
/// On the session's reactor.
/// </summary>
internal static class MemoryLimit
{
    internal const string ProblemSubject = "memory";

    /// <summary>Each further statement of a client that has this many bytes of them counts as large.</summary>
    private const int ManyStatementsBytes = 1024 * 1024;

    /// <summary>A client with more bytes in buffers is among the causes of a shortage.</summary>
    internal const int MaxSmallBufferBytes = 8 * 1024;

    /// <summary>The same for the characters in its settings and in the texts of PREPARE.</summary>
    private const int MaxSmallStateLength = 64 * 1024;

    private const string Advice = "Raise dcp's memory limit and restart dcp, or add an instance.";

    private static readonly TimeSpan s_readTime = TimeSpan.FromSeconds(1);

    /// <summary>Ends the session of a new client if there is no memory for it.</summary>
    internal static StepOutcome Admit(ClientSession session) =>
        session.Host.Memory.HasRoom(MemoryUse.NewClient)
            ? StepOutcome.Done
            : session.Fail(Refuse(session, MemoryUse.NewClient));

    /// <summary>Charges a message that dcp has to collect, or ends the session.</summary>
    internal static StepOutcome Charge(ClientSession session, int bytes)
    {
        if (!session.Host.Memory.HasRoom(MemoryUse.LargeRequest, bytes))
            return session.Fail(Refuse(session, MemoryUse.LargeRequest));
        session.Host.Memory.Charge(bytes);
        return StepOutcome.Done;
    }

    /// <summary>The error for a Parse whose text dcp cannot store; null if it can.</summary>
    internal static ErrorFields? CheckParse(ClientSession session, ReadOnlySpan<byte> body)
    {
        var (memory, statements) = (session.Host.Memory, session.Statements!);
        if (memory.HasRoom(MemoryUse.LargeRequest, body.Length))
            return null;
        var isLarge =
            statements.ClientStatements.SizeInBytes > ManyStatementsBytes
            || (body.Length > StatementLimits.MaxSmallLength && statements.Scope.FindShared(body) is null);
        var use = isLarge ? MemoryUse.LargeRequest : MemoryUse.SmallStatement;
        return memory.HasRoom(use, body.Length) ? null : Refuse(session, use, "ERROR");
    }

    /// <summary>
    /// Disconnects a client that has large buffers while memory is short: one whose request waits for a server, or that
    /// does not read its last result. The pools' sizes limit the buffers of clients that have a server.
    /// </summary>
    internal static void CheckBuffers(ClientSession session)
    {
        var isSlowReader = session.Reactor.Elapsed(session.ActivityStartedAt, session.Reactor.Now) >= s_readTime;
        if (
            session is { Lease.Server: null, IsConsole: false, IsStopped: false }
            && session.Connection.Input.Length + (isSlowReader ? session.Connection.UnsentBytes : 0)
                > MaxSmallBufferBytes
            && !session.Host.Memory.HasRoom(MemoryUse.LargeRequest)
        )
            session.Stop(StopRequest.FromError(Refuse(session, MemoryUse.LargeRequest)));
    }

    /// <summary>
    /// Also disconnects an idle client with much session state, before that state keeps new clients out for good. The
    /// database has accepted it by the time that dcp stores it, so it cannot be refused in advance.
    /// </summary>
    internal static void OnHeartbeat(ClientSession session)
    {
        CheckBuffers(session);
        if (
            session is not { State: ClientState.Idle, IsStopped: false }
            || session.Host.Memory.HasRoom(MemoryUse.NewClient)
        )
            return;
        var length = session.SqlPrepared.All.Sum(statement => (long)statement.Sql.Length);
        foreach (var (_, value) in session.Overrides.Items)
            length += value.Length;
        if (length > MaxSmallStateLength)
            session.Stop(StopRequest.FromError(Refuse(session, MemoryUse.LargeRequest)));
    }

    private static ErrorFields Refuse(ClientSession session, MemoryUse use, string severity = "FATAL")
    {
        var (memory, log) = (session.Host.Memory, session.Host.Log);
        var refused = use switch
        {
            MemoryUse.NewClient => "new clients",
            MemoryUse.SmallStatement => "new prepared statements",
            _ => "large requests",
        };
        var detail =
            $"dcp uses {memory.UsedBytes >> 20} MB of its heap limit of {memory.Limit >> 20} MB, "
            + $"and refuses {refused} that would take it above {memory.GetLimit(use) >> 20} MB.";

        // One client can send a request that is too large for any limit.
        var urgency = use is MemoryUse.NewClient or MemoryUse.SmallStatement ? Severity.Critical : Severity.Warning;
        log.AddProblem(new Problem(ProblemKind.Memory, urgency, ProblemSubject) { Summary = detail, Remedy = Advice });

        // Free buffers count as used, and may be all that the next client lacks.
        session.Reactor.BlockPool.Trim();
        return ErrorFields.Create(severity, SqlState.OutOfMemory, "out of memory in dcp", detail, Advice);
    }
}
