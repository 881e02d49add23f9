using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A Parse or Bind that dcp needs whole, and that is longer than a client's input holds.</summary>
/// <param name="length">The length of the body.</param>
internal sealed class LongMessage(FrontendCode type, int length)
{
    private readonly MessageBodyBuffer _buffer = new(length);

    internal FrontendCode Type => type;

    /// <summary>
    /// An unnamed Parse is collected too, so that another server can receive it later, unless it is too long for that.
    /// </summary>
    internal static bool ShouldBufferParse(ReadOnlySpan<byte> name, int length, bool hasServer) =>
        !name.IsEmpty || (hasServer && length <= StatementLimits.MaxLength);

    /// <summary>A Bind is collected if its parameters say which setting changes, or for how long.</summary>
    internal static bool ShouldBufferBind(in SqlAnalysis analysis, int length)
    {
        foreach (var step in analysis.Steps)
        {
            if (step.Name.Parameter != 0 || step.Value.Parameter != 0 || step.IsLocal.Parameter != 0)
                return length <= StatementLimits.MaxLength;
        }

        return false;
    }

    internal void Add(ReadOnlySpan<byte> part) => _buffer.Add(part);

    internal void Free() => _buffer.Free();

    /// <summary>
    /// Collects the part that has arrived, and sends the message once it is complete. Null if it was sent.
    /// ClientViolation: the client has too many statements.
    /// </summary>
    internal RelayResult? Continue(
        Connection client,
        ServerConnection? server,
        StatementRelay? statements,
        RequestPlanner? planner
    )
    {
        var part = Math.Min(_buffer.RemainingLength, client.Input.Length);
        _buffer.Add(client.Input[..part]);
        client.Consume(part);
        if (!_buffer.IsComplete)
            return RelayResult.NeedInput;
        if (server is null)
            return RelayResult.NeedServer;
        var body = _buffer.Body;
        StatementHeader.TryRead(type, body, out var head);
        if (statements is null || server.Replies.IsIgnoringRequests)
        {
            server.Replies.OnSent(type == FrontendCode.Parse ? Request.Parse : Request.Bind);
            head.Write(server.Connection!, type, body, head.Name);
        }
        else if (type == FrontendCode.Parse && !head.Name.IsEmpty && statements.IsFull)
        {
            return RelayResult.ClientViolation;
        }
        else if (statements.MustAwaitResponses(server, type, head.Name, body[head.NameEnd..]))
        {
            return RelayResult.NeedResponses;
        }
        else if (type == FrontendCode.Parse)
        {
            statements.HandleLongParse(server, head.Name, body[head.NameEnd..]);
        }
        else if (statements.HasShapeChanged(server, type, head.Name))
        {
            RejectedRequest.SendBind(server, StatementErrors.ResultTypeChanged);
        }
        else
        {
            planner!.OnTrackedMessage(type, body);
            var name = statements.HandleBindOrDescribe(server, Request.Bind, head.Name, body);
            head.Write(server.Connection!, type, body, name.IsEmpty ? head.Name : name);
        }

        Free();
        return null;
    }
}
