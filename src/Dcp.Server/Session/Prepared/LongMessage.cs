using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A Parse or Bind that dcp needs whole, and that is longer than a client's input holds.</summary>
/// <param name="length">The length of the body.</param>
internal sealed class LongMessage(FrontendCode type, int length)
{
    private readonly LongText _text = new(length);

    internal FrontendCode Type => type;

    /// <summary>
    /// An unnamed Parse is collected too, so that another server can receive it later, unless it is too long for that.
    /// </summary>
    internal static bool TakesParse(ReadOnlySpan<byte> name, int length, bool hasServer) =>
        !name.IsEmpty || (hasServer && length <= StatementLimits.Longest);

    /// <summary>A Bind is collected if its parameters say which setting changes, or for how long.</summary>
    internal static bool TakesBind(in TextFacts facts, int length)
    {
        foreach (var step in facts.Steps)
        {
            if (step.Name.Parameter != 0 || step.Value.Parameter != 0 || step.IsLocal.Parameter != 0)
                return length <= StatementLimits.Longest;
        }

        return false;
    }

    internal void Add(ReadOnlySpan<byte> part) => _text.Add(part);

    internal void Free() => _text.Free();

    /// <summary>
    /// Collects the part that has arrived, and sends the message once it is complete. Null if it was sent. Violation:
    /// the client has too many statements.
    /// </summary>
    internal RelayStep? Continue(
        Connection client,
        ServerConnection? server,
        StatementRelay? statements,
        Gearbox? gears
    )
    {
        var part = Math.Min(_text.Missing, client.Input.Length);
        _text.Add(client.Input[..part]);
        client.Consume(part);
        if (!_text.IsWhole)
            return RelayStep.NeedInput;
        if (server is null)
            return RelayStep.NeedServer;
        var body = _text.Body;
        StatementHead.TryRead(type, body, out var head);
        if (statements is null || server.Replies.IsIgnoring)
        {
            server.Replies.Sent(type == FrontendCode.Parse ? Request.Parse : Request.Bind);
            head.Write(server.Connection!, type, body, head.Name);
        }
        else if (type == FrontendCode.Parse && !head.Name.IsEmpty && statements.IsFull)
        {
            return RelayStep.Violation;
        }
        else if (statements.DependsOnAnswers(server, type, head.Name, body[head.NameEnd..]))
        {
            return RelayStep.NeedAnswers;
        }
        else if (type == FrontendCode.Parse)
        {
            statements.ParseLong(server, head.Name, body[head.NameEnd..]);
        }
        else if (statements.IsChanged(server, type, head.Name))
        {
            RefusedRequest.SendBind(server, StatementErrors.Changed);
        }
        else
        {
            gears!.Prepares(type, body);
            var name = statements.Use(server, Request.Bind, head.Name, body);
            head.Write(server.Connection!, type, body, name.IsEmpty ? head.Name : name);
        }

        Free();
        return null;
    }
}
