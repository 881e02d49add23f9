using System.Buffers;

namespace Dcp.Wire;

/// <summary>
/// Writes messages of the server. Each call appends one whole message, or throws <see cref="ArgumentException"/> (a
/// zero byte in a string, a count beyond 16 bits) and appends nothing.
/// </summary>
public static partial class BackendMessages
{
    /// <summary>Shortest and longest cancel key; protocol 3.0 always has 4 bytes, 3.2 allows all of these.</summary>
    public const int MinKeyLength = 4,
        MaxKeyLength = 256;

    public static void WriteParameterStatus(IBufferWriter<byte> output, string name, string value)
    {
        MessageWriter writer = new(
            output,
            BackendCode.ParameterStatus,
            MessageWriter.GetSize(name) + MessageWriter.GetSize(value)
        );
        writer.WriteCString(name);
        writer.WriteCString(value);
        writer.End();
    }

    public static void WriteParameterStatus(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> value
    )
    {
        MessageWriter writer = new(output, BackendCode.ParameterStatus, name.Length + value.Length + 2);
        writer.WriteCString(name);
        writer.WriteCString(value);
        writer.End();
    }

    public static void WriteBackendKeyData(IBufferWriter<byte> output, int processId, ReadOnlySpan<byte> key)
    {
        if (key.Length is < MinKeyLength or > MaxKeyLength)
            throw new ArgumentException("A cancel key has 4 to 256 bytes.", nameof(key));
        MessageWriter writer = new(output, BackendCode.BackendKeyData, 4 + key.Length);
        writer.WriteInt32(processId);
        writer.WriteBytes(key);
        writer.End();
    }

    public static void WriteReadyForQuery(IBufferWriter<byte> output, TransactionStatus status)
    {
        MessageWriter writer = new(output, BackendCode.ReadyForQuery, 1);
        writer.WriteByte((byte)status);
        writer.End();
    }

    public static void WriteErrorResponse(IBufferWriter<byte> output, ErrorFields fields) =>
        fields.Write(output, BackendCode.ErrorResponse);

    public static void WriteNoticeResponse(IBufferWriter<byte> output, ErrorFields fields) =>
        fields.Write(output, BackendCode.NoticeResponse);

    public static void WriteCommandComplete(IBufferWriter<byte> output, string tag) =>
        WriteText(output, BackendCode.CommandComplete, tag);

    public static void WriteCommandComplete(IBufferWriter<byte> output, ReadOnlySpan<byte> tag)
    {
        MessageWriter writer = new(output, BackendCode.CommandComplete, tag.Length + 1);
        writer.WriteCString(tag);
        writer.End();
    }

    public static void WriteParseComplete(IBufferWriter<byte> output) =>
        new MessageWriter(output, BackendCode.ParseComplete, 0).End();

    public static void WriteBindComplete(IBufferWriter<byte> output) =>
        new MessageWriter(output, BackendCode.BindComplete, 0).End();

    public static void WriteCloseComplete(IBufferWriter<byte> output) =>
        new MessageWriter(output, BackendCode.CloseComplete, 0).End();

    public static void WriteEmptyQueryResponse(IBufferWriter<byte> output) =>
        new MessageWriter(output, BackendCode.EmptyQueryResponse, 0).End();

    public static void WriteNoData(IBufferWriter<byte> output) =>
        new MessageWriter(output, BackendCode.NoData, 0).End();

    /// <param name="version">The newest supported version. PostgreSQL 18 writes the whole code, older ones only the
    /// minor number.</param>
    /// <param name="options">The requested <c>_pq_.</c> options that are unknown.</param>
    public static void WriteNegotiateProtocolVersion(
        IBufferWriter<byte> output,
        int version,
        params ReadOnlySpan<string> options
    )
    {
        var size = 8;
        foreach (var option in options)
            size += MessageWriter.GetSize(option);
        MessageWriter writer = new(output, BackendCode.NegotiateProtocolVersion, size);
        writer.WriteInt32(version);
        writer.WriteInt32(options.Length);
        foreach (var option in options)
            writer.WriteCString(option);
        writer.End();
    }

    private static void WriteText(IBufferWriter<byte> output, BackendCode type, string text)
    {
        MessageWriter writer = new(output, type, MessageWriter.GetSize(text));
        writer.WriteCString(text);
        writer.End();
    }
}
