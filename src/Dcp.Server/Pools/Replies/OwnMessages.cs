using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Dcp.Net;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The place of one of dcp's own messages, relative to a client's request.</summary>
internal enum Placement : byte
{
    /// <summary>Among the client's messages, or on a server that has none.</summary>
    Within,

    /// <summary>In place of a client's message, so the client gets the reply.</summary>
    Instead,

    /// <summary>Before a lease's first request, which is tracked as if it were alone.</summary>
    Before,

    /// <summary>Behind a complete request, whose response ends first.</summary>
    After,

    /// <summary>It was sent <see cref="After"/> a request, but the client's next one has followed it since.</summary>
    Between,
}

/// <summary>
/// The only way to send a server one of dcp's own messages. Each method writes the message, and adds it to the
/// <see cref="ReplyQueue"/> with its effects on prepared statements. The caller flushes the connection.
/// </summary>
/// <param name="rewriter">Receives the rows and errors, if a client's relay reads them.</param>
internal readonly struct OwnMessages(
    ServerConnection server,
    Placement placement = Placement.Within,
    ResponseRewriter? rewriter = null
)
{
    /// <summary>The statement and the portal of <see cref="OpenPortal"/>.</summary>
    internal static ReadOnlySpan<byte> InlineName => "PGBOUNCER_inline"u8;

    /// <summary>No parameter formats, no parameters and no result formats.</summary>
    internal static ReadOnlySpan<byte> NoParameters => [0, 0, 0, 0, 0, 0];

    private Connection Output => server.Connection!;

    /// <summary>Writes in pieces, because a client's text may be too long for one block of the connection.</summary>
    internal static void WriteParse(Connection output, ReadOnlySpan<byte> name, ReadOnlySpan<byte> body)
    {
        Span<byte> header = stackalloc byte[MessageScanner.HeaderSize];
        header[0] = (byte)FrontendCode.Parse;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], 4 + name.Length + 1 + body.Length);
        output.Write(header);
        output.Write(name);
        output.Write([0]);
        output.Write(body);
    }

    internal void Query(string sql)
    {
        AssertNoFirstSnapshot(sql);
        FrontendMessages.WriteQuery(Output, sql);
        Record(RequestKind.Query);
    }

    internal void Query(ReadOnlySpan<byte> sql)
    {
        AssertNoFirstSnapshot(sql);
        FrontendMessages.WriteQuery(Output, sql);
        Record(RequestKind.Query);
    }

    /// <summary>Replaces the unnamed statement.</summary>
    internal void Parse(string sql)
    {
        AssertNoFirstSnapshot(sql);
        server.Statements.InvalidateUnnamed();
        FrontendMessages.WriteParse(Output, "", sql);
        Record(RequestKind.Parse);
    }

    /// <param name="body">The text and the types of its parameters, as on the wire.</param>
    internal void Parse(ReadOnlySpan<byte> name, ReadOnlySpan<byte> body, PendingRequest effects = default)
    {
        WriteParse(Output, name, body);
        Record(RequestKind.Parse, effects);
    }

    /// <param name="parameters">The rest of the message after the two names; empty for none.</param>
    internal void Bind(
        ReadOnlySpan<byte> statement = default,
        ReadOnlySpan<byte> parameters = default,
        ReadOnlySpan<byte> portal = default
    )
    {
        FrontendMessages.WriteBind(Output, portal, statement, parameters.IsEmpty ? NoParameters : parameters);
        Record(RequestKind.Bind);
    }

    /// <summary>Binds these values in text format.</summary>
    internal void BindText(ReadOnlySpan<byte> statement, params ReadOnlySpan<string?> values)
    {
        var maxLength = NoParameters.Length;
        foreach (var value in values)
            maxLength += sizeof(int) + Encoding.UTF8.GetMaxByteCount(value?.Length ?? 0);

        var buffer = ArrayPool<byte>.Shared.Rent(maxLength);
        BinaryPrimitives.WriteInt32BigEndian(buffer, values.Length);
        var offset = sizeof(int);
        foreach (var value in values)
        {
            var length = WireText.GetBytes(value ?? "", buffer.AsSpan(offset + sizeof(int)));
            BinaryPrimitives.WriteInt32BigEndian(buffer.AsSpan(offset), value is null ? -1 : length);
            offset += sizeof(int) + length;
        }

        BinaryPrimitives.WriteInt16BigEndian(buffer.AsSpan(offset), 0);
        Bind(statement, buffer.AsSpan(0, offset + sizeof(short)));
        ArrayPool<byte>.Shared.Return(buffer);
    }

    internal void Describe(ObjectKind kind, ReadOnlySpan<byte> name, PendingRequest effects = default)
    {
        FrontendMessages.WriteDescribe(Output, kind, name);
        Record(RequestKind.Describe, effects);
    }

    internal void Execute(ReadOnlySpan<byte> portal = default, int rowCount = 0)
    {
        FrontendMessages.WriteExecute(Output, portal, rowCount);
        Record(RequestKind.Execute);
    }

    internal void Close(ReadOnlySpan<byte> statement, PendingRequest effects = default)
    {
        FrontendMessages.WriteClose(Output, ObjectKind.Statement, statement);
        Record(RequestKind.Close, effects);
    }

    internal void Sync()
    {
        FrontendMessages.WriteSync(Output);
        Record(RequestKind.Sync);
    }

    /// <summary>Prepares one of dcp's statements, unless the server has it.</summary>
    internal void Prepare(Statement statement)
    {
        if (server.Statements.TryTouch(statement))
            return;

        // Around a request, a skipped message is not undone in the record. So nothing is evicted there, and the server
        // may still have an invalidated copy.
        if (placement is Placement.Before or Placement.After)
            Close(statement.ServerName);
        else
            server.CloseOldestStatements(server.Pool.Settings.MaxPreparedStatements);

        server.Statements.Add(statement);
        Parse(statement.ServerName, statement.Body, new() { Statement = statement });
    }

    /// <summary>Runs a statement that the server has prepared.</summary>
    internal void Run(Statement statement)
    {
        AssertNoFirstSnapshot(statement.Body);
        Bind(statement.ServerName);
        Execute();
    }

    /// <summary>Runs a statement within a batch, whose unnamed statement and portal remain.</summary>
    internal void Run(string sql)
    {
        OpenPortal(sql);
        Execute(InlineName);
        ClosePortal();
    }

    internal void OpenPortal(string sql)
    {
        AssertNoFirstSnapshot(sql);

        // A canceled batch may have left the statement.
        Close(InlineName);
        Parse(InlineName, [.. WireText.GetBytes(sql), 0, 0, 0]);
        Bind(InlineName, portal: InlineName);
        Close(InlineName);
    }

    internal void ClosePortal()
    {
        FrontendMessages.WriteClose(Output, ObjectKind.Portal, InlineName);
        Record(RequestKind.Close);
    }

    private void AssertNoFirstSnapshot(string sql)
    {
        if (FirstSnapshot.IsAwaited(server))
            AssertNoFirstSnapshot(WireText.GetBytes(sql));
    }

    /// <summary>The statements around a request are outside of its transaction block.</summary>
    private void AssertNoFirstSnapshot(ReadOnlySpan<byte> sql)
    {
        if (
            FirstSnapshot.IsAwaited(server)
            && placement == Placement.Within
            && SnapshotScan.TakesSnapshot(sql, LexerRules.Standard)
        )
            throw new InvalidOperationException("dcp must not take the first snapshot of a client's transaction.");
    }

    private void Record(RequestKind kind, in PendingRequest effects = default)
    {
        if (placement is Placement.Before or Placement.After)
            server.Replies.OnSentAround(kind, placement, rewriter);
        else
            server.Replies.OnSent(
                effects with
                {
                    Kind = kind,
                    IsInternal = placement == Placement.Within,
                    ResponseRewriter = rewriter,
                }
            );
    }
}
