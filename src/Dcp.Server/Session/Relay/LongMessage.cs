using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A Parse or Bind that dcp needs whole, and that is longer than a client's input holds.</summary>
/// <param name="length">The length of the body.</param>
internal sealed class LongMessage(FrontendCode type, int length)
{
    private readonly MessageBodyBuffer _buffer = new(length);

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

    internal void Add(ReadOnlySpan<byte> part) => _buffer.Add(part);

    internal void Free() => _buffer.Free();

    /// <summary>
    /// Collects the part that has arrived, and sends the message once it is complete.
    /// ClientViolation: the client has too many statements.
    /// </summary>
    internal RelayResult Continue(ClientSession session)
    {
        var (server, statements) = (session.Lease.Server, session.TrackedStatements);
        var input = session.Connection.Input;
        var partLength = Math.Min(_buffer.RemainingLength, input.Length);
        _buffer.Add(input[..partLength]);
        session.ConsumeInput(partLength);
        if (!_buffer.IsComplete)
            return RelayResult.NeedInput;
        if (server is null)
            return RelayResult.NeedServer;
        var body = _buffer.Body;
        StatementHeader.TryRead(type, body, out var header);
        if (statements is null || server.Replies.IsIgnoringRequests)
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
            statements.HandleLongParse(server, header.Name, body[header.NameEnd..]);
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
}
