using System.Buffers;
using System.Text;

namespace Dcp.Wire;

public static partial class BackendMessages
{
    public static void WriteRowDescription(IBufferWriter<byte> output, params ReadOnlySpan<FieldDescription> fields)
    {
        var size = 2;
        foreach (var field in fields)
            size += MessageWriter.GetSize(field.Name) + 18;
        MessageWriter writer = new(output, BackendCode.RowDescription, size);
        writer.WriteInt16(fields.Length);
        foreach (var field in fields)
        {
            writer.WriteCString(field.Name);
            writer.WriteInt32(field.TableOid);
            writer.WriteInt16(field.ColumnNumber);
            writer.WriteInt32(field.TypeOid);
            writer.WriteInt16(field.TypeSize);
            writer.WriteInt32(field.TypeModifier);
            writer.WriteInt16(field.Format);
        }
        writer.End();
    }

    /// <summary>A row in text format; null is SQL's NULL.</summary>
    public static void WriteDataRow(IBufferWriter<byte> output, params ReadOnlySpan<string?> values)
    {
        var size = 2;
        foreach (var value in values)
            size = checked(size + 4 + (value is null ? 0 : Encoding.UTF8.GetByteCount(value)));
        MessageWriter writer = new(output, BackendCode.DataRow, size);
        writer.WriteInt16(values.Length);
        foreach (var value in values)
        {
            writer.WriteInt32(value is null ? -1 : Encoding.UTF8.GetByteCount(value));
            if (value is not null)
                writer.WriteUtf8(value);
        }
        writer.End();
    }

    /// <summary>A row of encoded values; null is SQL's NULL.</summary>
    public static void WriteDataRow(IBufferWriter<byte> output, params ReadOnlySpan<byte[]?> values)
    {
        MessageWriter writer = new(output, BackendCode.DataRow, 2 + ValueList.GetSize(values));
        writer.WriteInt16(values.Length);
        ValueList.Write(ref writer, values);
        writer.End();
    }
}
