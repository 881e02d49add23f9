using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// Messages with the name of a prepared statement. Only their beginning is needed; it stays in the client's input until
/// it is complete, and the rest is streamed. A Parse is needed as a whole, and so is a Bind whose parameters change
/// settings.
/// </content>
internal partial struct ClientRelay
{
    private enum Taken : byte
    {
        /// <summary>The message stays in the input, until more of it has arrived or the client has a server.</summary>
        Not,

        /// <summary>The message has been dealt with.</summary>
        Whole,

        /// <summary>The message is handled like any other.</summary>
        AsAnyOther,
    }

    private static bool IsAboutStatements(byte type) => type == (byte)FrontendCode.Query || StatementHead.IsIn(type);

    /// <summary>Handles a message for which <see cref="IsAboutStatements"/> is true.</summary>
    private Taken Take(
        ServerConnection? server,
        StatementRelay statements,
        Gearbox? gears,
        ref RelayCursor cursor,
        out RelayStep step
    )
    {
        step = RelayStep.NeedInput;
        var rest = cursor.Rest;
        var isQuery = rest[0] == (byte)FrontendCode.Query;
        if (rest.Length < MessageScanner.HeaderSize)
            return Taken.Not;
        var length = BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
        if (length < 4 || length > maxLength)
            return Taken.AsAnyOther;
        if (isQuery)
            return TakeDeallocation(server, statements, gears!, length, ref cursor, out step);
        var type = (FrontendCode)rest[0];
        var whole = length < rest.Length;
        var body = rest[MessageScanner.HeaderSize..(whole ? length + 1 : rest.Length)];
        if (!StatementHead.TryRead(type, body, out var head))
            return whole ? Taken.AsAnyOther : AwaitName(body, out step);

        // Data after the single name is an error, which the server reports.
        var isOdd = type is FrontendCode.Describe or FrontendCode.Close && length - 4 != head.NameEnd;
        if (head.IsPortal || isOdd || server is { Replies.IsIgnoring: true })
            return Taken.AsAnyOther;
        if (
            type == FrontendCode.Parse
            && !whole
            && LongMessage.TakesParse(head.Name, length, hasServer: server is not null)
        )
            return TakeLong(type, body, length, ref cursor, out step);
        step = RelayStep.NeedServer;
        if (server is null)
            return Taken.Not;
        step = RelayStep.NeedInput;
        if (type == FrontendCode.Bind && !whole && LongMessage.TakesBind(statements.FactsOf(head.Name), length))
            return TakeLong(type, body, length, ref cursor, out step);
        var afterName = body[head.NameEnd..];
        cursor.Flush();
        var facts = type == FrontendCode.Parse ? gears!.InFront(whole ? afterName : default) : default;
        if (type == FrontendCode.Parse && statements.RefusalOf(server, afterName, facts) is { } refusal)
        {
            RefusedRequest.SendParse(server, refusal);
            return PassOver(length, ref cursor);
        }

        if (type == FrontendCode.Parse && !head.Name.IsEmpty && statements.IsFull)
            return Refuse(StatementLimits.TooMuch, out step);

        if (statements.DependsOnAnswers(server, type, head.Name, afterName))
        {
            step = RelayStep.NeedAnswers;
            return Taken.Not;
        }

        if (statements.IsChanged(server, type, head.Name))
        {
            RefusedRequest.SendBind(server, StatementErrors.Changed);
            return PassOver(length, ref cursor);
        }

        Replace(server, statements, gears!, head, length, ref cursor);
        return Taken.Whole;
    }

    private Taken AwaitName(ReadOnlySpan<byte> body, out RelayStep step)
    {
        step = RelayStep.NeedInput;
        return body.Length < StatementHead.Longest
            ? Taken.Not
            : Refuse($"statement name is longer than {StatementHead.Longest >> 10} kB", out step);
    }

    private Taken Refuse(string violation, out RelayStep step)
    {
        step = Refuse(violation);
        return Taken.Not;
    }

    /// <summary>Begins to collect a message that is longer than the input holds.</summary>
    private Taken TakeLong(
        FrontendCode type,
        ReadOnlySpan<byte> body,
        int length,
        ref RelayCursor cursor,
        out RelayStep step
    )
    {
        step = RelayStep.NeedInput;
        if (length > StatementLimits.Longest)
            return Refuse(StatementLimits.TooLong, out step);
        _long = new LongMessage(type, length - 4);
        _long.Add(body);
        cursor.Drop(cursor.Rest.Length);
        return Taken.Whole;
    }

    /// <summary>Handles a DEALLOCATE, because the server knows the statement by another name.</summary>
    private Taken TakeDeallocation(
        ServerConnection? server,
        StatementRelay statements,
        Gearbox gears,
        int length,
        ref RelayCursor cursor,
        out RelayStep step
    )
    {
        step = RelayStep.NeedInput;
        var rest = cursor.Rest;
        if (server is null || length >= rest.Length || server.Replies.IsIgnoring)
            return Taken.AsAnyOther;
        var sql = rest[MessageScanner.HeaderSize..(length + 1)];
        if (gears.InFront(sql).Details?.Deallocates is not { } name)
            return Taken.AsAnyOther;
        cursor.Flush();
        if (statements.DependsOnAnswers(server, FrontendCode.Close, name, default))
        {
            step = RelayStep.NeedAnswers;
            return Taken.Not;
        }

        return statements.Deallocate(server, name) ? PassOver(length, ref cursor) : Taken.AsAnyOther;
    }

    /// <summary>Drops the message, so that the server receives nothing of it.</summary>
    private Taken PassOver(int length, ref RelayCursor cursor)
    {
        cursor.Drop(Arrived(cursor.Rest, length, forwardsRest: false));
        return Taken.Whole;
    }

    /// <summary>
    /// The number of bytes of the message that have arrived. If more will follow, the scanner is set to stream them.
    /// </summary>
    private int Arrived(ReadOnlySpan<byte> rest, int length, bool forwardsRest)
    {
        if (length < rest.Length)
            return length + 1;
        _scanner.Next(rest, out var taken);
        _scanner.Next(rest[taken..], out _);
        _forwarding = forwardsRest;
        return rest.Length;
    }

    /// <summary>
    /// Sends the message with the server's name for its statement, drops it, or leaves it to be sent as it is.
    /// </summary>
    private void Replace(
        ServerConnection server,
        StatementRelay statements,
        Gearbox gears,
        in StatementHead head,
        int length,
        ref RelayCursor cursor
    )
    {
        var rest = cursor.Rest;
        var whole = length < rest.Length;
        var type = (FrontendCode)rest[0];
        var body = rest[MessageScanner.HeaderSize..(whole ? length + 1 : rest.Length)];
        gears.Prepares(type, body);
        var drops = false;
        ReadOnlySpan<byte> name = default;
        switch (type)
        {
            case FrontendCode.Parse when !head.Name.IsEmpty:
                statements.Parse(server, head.Name, body[head.NameEnd..]);
                drops = true;
                break;
            case FrontendCode.Parse:
                drops = statements.ParseUnnamed(server, body[head.NameEnd..], whole, gears.InFront(default));
                break;
            case FrontendCode.Close:
                drops = !statements.Close(server, head.Name);
                break;
            case FrontendCode.Bind:
                name = statements.Use(server, Request.Bind, head.Name, whole ? body : default);
                break;
            default:
                name = statements.Use(server, Request.Describe, head.Name);
                break;
        }

        var replaced = name.IsEmpty
            ? 0
            : MessageScanner.HeaderSize + head.WriteRenamed(server.Connection!, type, length, body, name);
        var arrived = Arrived(rest, length, forwardsRest: true);
        var dropped = drops ? arrived : replaced;
        cursor.Drop(dropped);
        cursor.Pass(arrived - dropped);
    }
}
