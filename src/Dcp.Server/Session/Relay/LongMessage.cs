using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A Query, Parse or Bind that dcp needs whole, and that is longer than a client's input holds.</summary>
/// <param name="length">The length of the body.</param>
internal sealed class LongMessage(FrontendCode type, int length)
{
    private const int InitialCapacity = 64 * 1024;

    /// <summary>The body so far. The buffer grows as data arrives.</summary>
    private byte[] _buffer = TextBuffers.Rent(Math.Min(length, InitialCapacity));
    private int _filledLength;

    /// <summary>The budget to which the message is charged; null before and after that.</summary>
    private MemoryBudget? _memory;

    /// <summary>The message is in the buffer, and then also in the server's output.</summary>
    private int Charge => 2 * length;

    private ReadOnlySpan<byte> Body => _buffer.AsSpan(0, _filledLength);

    internal FrontendCode Type => type;

    /// <summary>
    /// A named Parse is always collected. An unnamed one is collected for later servers, unless it is too long. A Bind
    /// is collected if its parameters say which setting changes, or for how long.
    /// </summary>
    internal static bool ShouldBuffer(
        FrontendCode type,
        ReadOnlySpan<byte> name,
        int length,
        StatementRelay statements,
        bool hasServer
    )
    {
        var canBuffer = hasServer && length <= StatementLimits.MaxLength;
        if (type != FrontendCode.Bind)
            return type == FrontendCode.Parse && (canBuffer || !name.IsEmpty);

        foreach (var step in statements.GetAnalysis(name).Steps)
        {
            if (step.Name.ParameterNumber != 0 || step.Value.ParameterNumber != 0 || step.IsLocal.ParameterNumber != 0)
                return canBuffer;
        }

        return false;
    }

    internal void Add(ReadOnlySpan<byte> part)
    {
        var newLength = _filledLength + part.Length;
        if (_buffer.Length < newLength)
        {
            var largerBuffer = TextBuffers.Rent(Math.Min(length, Math.Max(2 * _filledLength, newLength)));
            Body.CopyTo(largerBuffer);
            TextBuffers.Return(_buffer, _filledLength);
            _buffer = largerBuffer;
        }

        part.CopyTo(_buffer.AsSpan(_filledLength));
        _filledLength = newLength;
    }

    internal void Free()
    {
        if (_buffer.Length > 0)
            TextBuffers.Return(_buffer, _filledLength);
        _buffer = [];
        _memory?.Release(Charge);
        _memory = null;
    }

    /// <summary>
    /// Collects the part that has arrived, and sends the message once it is complete. A text that is not plain goes
    /// back into the input instead, so that it is planned like a short one.
    /// </summary>
    internal RelayResult Continue(ClientSession session)
    {
        if (_memory is null && MemoryLimit.Charge(session, Charge) == StepOutcome.SessionEnded)
            return RelayResult.ClientViolation;
        _memory = session.Host.Memory;

        var (server, statements) = (session.Lease.Server, session.TrackedStatements);
        var input = session.Connection.Input;
        var partLength = Math.Min(length - _filledLength, input.Length);
        Add(input[..partLength]);
        session.ConsumeInput(partLength);
        if (_filledLength != length)
            return RelayResult.NeedInput;
        if (server is null)
            return RelayResult.NeedServer;
        var body = Body;
        StatementHeader.TryRead(type, body, out var header);
        var analysis =
            type == FrontendCode.Bind || server.Replies.IsIgnoringRequests
                ? default
                : session.Analyze(RequestSql.Get(session, type, body));
        if (!analysis.IsPlain && analysis != default)
        {
            session.PrependInput(body);
            session.PrependInput(GetHeader());
            if (analysis != SqlAnalysis.TooLong)
                session.AdoptAnalysis(type, length, analysis);
            Free();
            return RelayResult.NextRequest;
        }

        if (type == FrontendCode.Query)
        {
            server.Connection!.Write(GetHeader());
            server.Connection.Write(body);
            StatementRecorder.OnQuerySent(session, server, analysis, body);
        }
        else if (statements is null || server.Replies.IsIgnoringRequests)
        {
            server.Replies.OnSent(type == FrontendCode.Parse ? RequestKind.Parse : RequestKind.Bind);
            header.Write(server.Connection!, type, body, header.Name);
        }
        else if (type == FrontendCode.Parse && !header.Name.IsEmpty && statements.IsFull)
        {
            return RelayResult.ClientViolation;
        }
        else if (statements.GetDependencies(server).DeferIfDependent(type, header.Name, body[header.NameEnd..]))
        {
            return RelayResult.NeedResponses;
        }
        else if (type == FrontendCode.Parse)
        {
            SendParse(server, statements, header.Name, body[header.NameEnd..], analysis);
        }
        else if (statements.GetDependencies(server).HasShapeChanged(type, header.Name))
        {
            RejectedRequest.SendBind(server, StatementErrors.ResultTypeChanged);
        }
        else
        {
            var serverName = statements.HandleBindOrDescribe(server, RequestKind.Bind, header.Name, body);
            header.Write(server.Connection!, type, body, serverName.IsEmpty ? header.Name : serverName);
        }

        Free();
        return RelayResult.Accepted;
    }

    private static void SendParse(
        ServerConnection server,
        StatementRelay statements,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> afterName,
        in SqlAnalysis analysis
    )
    {
        if (statements.TryRejectParse(server, !name.IsEmpty, afterName, analysis))
            return;
        if (!name.IsEmpty)
        {
            statements.HandleParse(server, name, afterName);
            return;
        }

        statements.OnUnnamedParse(server, afterName, isComplete: true, analysis);
        OwnMessages.WriteParse(server.Connection!, [], afterName);
    }

    private byte[] GetHeader()
    {
        byte[] header = [(byte)type, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(1), 4 + length);
        return header;
    }
}
