using System.Buffers;

namespace Dcp.Wire;

public static partial class FrontendMessages
{
    public static void WriteParse(
        IBufferWriter<byte> output,
        string statement,
        string sql,
        params ReadOnlySpan<int> parameterTypes
    )
    {
        MessageWriter writer = new(
            output,
            FrontendCode.Parse,
            checked(MessageWriter.GetSize(statement) + MessageWriter.GetSize(sql) + 2 + (4 * parameterTypes.Length))
        );
        writer.WriteCString(statement);
        writer.WriteCString(sql);
        writer.WriteInt16(parameterTypes.Length);
        foreach (var type in parameterTypes)
            writer.WriteInt32(type);
        writer.End();
    }

    /// <summary>
    /// Writes a Parse from encoded bytes: <paramref name="afterName"/> is the part of the body after the statement's
    /// name (SQL, types).
    /// </summary>
    public static void WriteParse(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> statement,
        ReadOnlySpan<byte> afterName
    )
    {
        MessageWriter writer = new(output, FrontendCode.Parse, checked(statement.Length + 1 + afterName.Length));
        writer.WriteCString(statement);
        writer.WriteBytes(afterName);
        writer.End();
    }

    public static void WriteBind(
        IBufferWriter<byte> output,
        string portal,
        string statement,
        ReadOnlySpan<short> parameterFormats,
        ReadOnlySpan<byte[]?> parameters,
        ReadOnlySpan<short> resultFormats
    )
    {
        var namesSize = MessageWriter.GetSize(portal) + MessageWriter.GetSize(statement);
        var size = checked(
            namesSize + 6 + (2 * parameterFormats.Length) + ValueList.GetSize(parameters) + (2 * resultFormats.Length)
        );
        MessageWriter writer = new(output, FrontendCode.Bind, size);
        writer.WriteCString(portal);
        writer.WriteCString(statement);
        writer.WriteInt16(parameterFormats.Length);
        foreach (var format in parameterFormats)
            writer.WriteInt16(format);
        writer.WriteInt16(parameters.Length);
        ValueList.Write(ref writer, parameters);
        writer.WriteInt16(resultFormats.Length);
        foreach (var format in resultFormats)
            writer.WriteInt16(format);
        writer.End();
    }

    /// <summary>
    /// Writes a Bind from encoded bytes: <paramref name="afterNames"/> is the part of the body after both names.
    /// </summary>
    public static void WriteBind(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> portal,
        ReadOnlySpan<byte> statement,
        ReadOnlySpan<byte> afterNames
    )
    {
        MessageWriter writer = new(
            output,
            FrontendCode.Bind,
            checked(portal.Length + statement.Length + 2 + afterNames.Length)
        );
        writer.WriteCString(portal);
        writer.WriteCString(statement);
        writer.WriteBytes(afterNames);
        writer.End();
    }

    public static void WriteDescribe(IBufferWriter<byte> output, ObjectKind kind, ReadOnlySpan<byte> name) =>
        WriteNamed(output, FrontendCode.Describe, kind, name);

    public static void WriteClose(IBufferWriter<byte> output, ObjectKind kind, ReadOnlySpan<byte> name) =>
        WriteNamed(output, FrontendCode.Close, kind, name);

    /// <param name="maxRows">0 for no limit.</param>
    public static void WriteExecute(IBufferWriter<byte> output, ReadOnlySpan<byte> portal, int maxRows = 0)
    {
        MessageWriter writer = new(output, FrontendCode.Execute, portal.Length + 5);
        writer.WriteCString(portal);
        writer.WriteInt32(maxRows);
        writer.End();
    }

    public static void WriteFlush(IBufferWriter<byte> output) => WriteEmpty(output, FrontendCode.Flush);

    public static void WriteSync(IBufferWriter<byte> output) => WriteEmpty(output, FrontendCode.Sync);

    private static void WriteNamed(
        IBufferWriter<byte> output,
        FrontendCode type,
        ObjectKind kind,
        ReadOnlySpan<byte> name
    )
    {
        MessageWriter writer = new(output, type, name.Length + 2);
        writer.WriteByte((byte)kind);
        writer.WriteCString(name);
        writer.End();
    }
}
