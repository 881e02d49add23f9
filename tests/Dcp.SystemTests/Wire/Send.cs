using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Dcp.Wire;

namespace Dcp.SystemTests.Wire;

/// <summary>Messages of a script.</summary>
internal static class Send
{
    internal static Action<IBufferWriter<byte>> Sync => FrontendMessages.WriteSync;

    /// <summary>A Sync that gets no response, because the server is in COPY IN mode.</summary>
    internal static Action<IBufferWriter<byte>> SyncInCopy { get; } = output => FrontendMessages.WriteSync(output);

    internal static Action<IBufferWriter<byte>> Flush => FrontendMessages.WriteFlush;

    internal static Action<IBufferWriter<byte>> CopyDone => FrontendMessages.WriteCopyDone;

    internal static Action<IBufferWriter<byte>> Terminate => FrontendMessages.WriteTerminate;

    internal static Action<IBufferWriter<byte>> Execute => ExecutePortal("");

    internal static Action<IBufferWriter<byte>> DescribePortal => DescribeNamedPortal("");

    internal static Action<IBufferWriter<byte>> Query(string sql) => output => FrontendMessages.WriteQuery(output, sql);

    internal static Action<IBufferWriter<byte>> Parse(string name, string sql, params int[] parameterOids) =>
        output => FrontendMessages.WriteParse(output, name, sql, parameterOids);

    internal static Action<IBufferWriter<byte>> Bind(string statement, params string[] values) =>
        BindPortal("", statement, values);

    internal static Action<IBufferWriter<byte>> BindPortal(string portal, string statement, params string[] values) =>
        output =>
            FrontendMessages.WriteBind(output, portal, statement, [], [.. values.Select(Encoding.UTF8.GetBytes)], []);

    /// <summary>
    /// A Bind with explicit formats: 0 for text, 1 for binary. A null value is SQL NULL.
    /// </summary>
    internal static Action<IBufferWriter<byte>> BindWithFormats(
        string statement,
        short[] parameterFormats,
        byte[]?[] values,
        short[] resultFormats
    ) => output => FrontendMessages.WriteBind(output, "", statement, parameterFormats, values, resultFormats);

    internal static Action<IBufferWriter<byte>> ExecutePortal(string portal, int maxRows = 0) =>
        output => FrontendMessages.WriteExecute(output, Encoding.UTF8.GetBytes(portal), maxRows);

    internal static Action<IBufferWriter<byte>> DescribeNamedPortal(string portal) =>
        output => FrontendMessages.WriteDescribe(output, ObjectKind.Portal, Encoding.UTF8.GetBytes(portal));

    internal static Action<IBufferWriter<byte>> ClosePortal(string portal) =>
        output => FrontendMessages.WriteClose(output, ObjectKind.Portal, Encoding.UTF8.GetBytes(portal));

    internal static Action<IBufferWriter<byte>> Describe(string name) =>
        output => FrontendMessages.WriteDescribe(output, ObjectKind.Statement, Encoding.UTF8.GetBytes(name));

    internal static Action<IBufferWriter<byte>> Close(string name) =>
        output => FrontendMessages.WriteClose(output, ObjectKind.Statement, Encoding.UTF8.GetBytes(name));

    internal static Action<IBufferWriter<byte>> CopyData(string data) =>
        output => FrontendMessages.WriteCopyData(output, Encoding.UTF8.GetBytes(data));

    internal static Action<IBufferWriter<byte>> CopyFail(string reason) =>
        output => FrontendMessages.WriteCopyFail(output, reason);

    internal static Action<IBufferWriter<byte>> FunctionCall(int functionOid, params string[] arguments) =>
        output =>
            FrontendMessages.WriteFunctionCall(
                output,
                functionOid,
                [],
                [.. arguments.Select(Encoding.UTF8.GetBytes)],
                0
            );

    /// <summary>
    /// Sends nothing, but makes the step wait for a number of messages of this type instead of ReadyForQuery.
    /// </summary>
    internal static Action<IBufferWriter<byte>> WaitFor(BackendCode code, int count = 1) =>
        new WaitMarker(code, count).Write;

    /// <summary>Sends the bytes unchanged.</summary>
    internal static Action<IBufferWriter<byte>> Raw(params byte[] bytes) => output => output.Write(bytes);

    /// <summary>A message with any type and body. Its length field has the given value, or the correct one.</summary>
    internal static Action<IBufferWriter<byte>> Message(char type, string body, int? length = null) =>
        output =>
        {
            var bytes = Encoding.UTF8.GetBytes(body);
            Span<byte> header = stackalloc byte[5];
            header[0] = (byte)type;
            BinaryPrimitives.WriteInt32BigEndian(header[1..], length ?? bytes.Length + 4);
            output.Write(header);
            output.Write(bytes);
        };

    /// <summary>
    /// The message that ends a step: the last of its <see cref="WaitFor"/>, or one ReadyForQuery for each request that
    /// has one.
    /// </summary>
    internal static (BackendCode Code, int Count) GetExpectedEnd(Action<IBufferWriter<byte>>[] step)
    {
        if (step.LastOrDefault(message => message.Target is WaitMarker)?.Target is WaitMarker marker)
            return (marker.Code, marker.Count);
        return (BackendCode.ReadyForQuery, step.Count(EndsWithReadyForQuery));
    }

    private static bool EndsWithReadyForQuery(Action<IBufferWriter<byte>> message)
    {
        if (message == SyncInCopy)
            return false;
        ArrayBufferWriter<byte> output = new();
        message(output);
        return (FrontendCode)output.WrittenSpan[0]
            is FrontendCode.Query
                or FrontendCode.Sync
                or FrontendCode.FunctionCall;
    }

    private sealed record WaitMarker(BackendCode Code, int Count)
    {
        internal void Write(IBufferWriter<byte> output) => output.Write(ReadOnlySpan<byte>.Empty);
    }
}
