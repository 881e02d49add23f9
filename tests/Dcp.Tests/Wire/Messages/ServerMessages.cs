using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests;

/// <summary>Writes messages of a database that dcp only passes on.</summary>
internal static class ServerMessages
{
    /// <param name="format">The format of the whole copy: 0 for text, 1 for binary.</param>
    /// <param name="columnFormats">One format per column.</param>
    public static void WriteCopyInResponse(
        IBufferWriter<byte> output,
        byte format,
        params ReadOnlySpan<short> columnFormats
    ) => WriteCopyResponse(output, BackendCode.CopyInResponse, format, columnFormats);

    /// <inheritdoc cref="WriteCopyInResponse"/>
    public static void WriteCopyOutResponse(
        IBufferWriter<byte> output,
        byte format,
        params ReadOnlySpan<short> columnFormats
    ) => WriteCopyResponse(output, BackendCode.CopyOutResponse, format, columnFormats);

    public static void WriteCopyData(IBufferWriter<byte> output, ReadOnlySpan<byte> data)
    {
        MessageWriter writer = new(output, BackendCode.CopyData, data.Length);
        writer.WriteBytes(data);
        writer.End();
    }

    public static void WriteCopyDone(IBufferWriter<byte> output) => WriteEmpty(output, BackendCode.CopyDone);

    public static void WriteParameterDescription(IBufferWriter<byte> output, params ReadOnlySpan<int> typeOids)
    {
        MessageWriter writer = new(output, BackendCode.ParameterDescription, 2 + (4 * typeOids.Length));
        writer.WriteInt16(typeOids.Length);
        foreach (var oid in typeOids)
            writer.WriteInt32(oid);
        writer.End();
    }

    public static void WriteEmptyQueryResponse(IBufferWriter<byte> output) =>
        WriteEmpty(output, BackendCode.EmptyQueryResponse);

    public static void WriteBindComplete(IBufferWriter<byte> output) => WriteEmpty(output, BackendCode.BindComplete);

    public static void WriteNoData(IBufferWriter<byte> output) => WriteEmpty(output, BackendCode.NoData);

    public static void WriteNotificationResponse(
        IBufferWriter<byte> output,
        int processId,
        string channel,
        string payload
    )
    {
        MessageWriter writer = new(
            output,
            BackendCode.NotificationResponse,
            4 + MessageWriter.GetSize(channel) + MessageWriter.GetSize(payload)
        );
        writer.WriteInt32(processId);
        writer.WriteCString(channel);
        writer.WriteCString(payload);
        writer.End();
    }

    private static void WriteEmpty(IBufferWriter<byte> output, BackendCode type) =>
        new MessageWriter(output, type, 0).End();

    private static void WriteCopyResponse(
        IBufferWriter<byte> output,
        BackendCode type,
        byte format,
        ReadOnlySpan<short> columnFormats
    )
    {
        MessageWriter writer = new(output, type, 3 + (2 * columnFormats.Length));
        writer.WriteByte(format);
        writer.WriteInt16(columnFormats.Length);
        foreach (var column in columnFormats)
            writer.WriteInt16(column);
        writer.End();
    }
}
