namespace Dcp.Wire;

/// <summary>Writes values after their length, with -1 for NULL, as in DataRow, Bind and FunctionCall.</summary>
internal static class ValueList
{
    public static int GetSize(ReadOnlySpan<byte[]?> values)
    {
        var size = 0;
        foreach (var value in values)
            size = checked(size + 4 + (value?.Length ?? 0));
        return size;
    }

    public static void Write(ref MessageWriter writer, scoped ReadOnlySpan<byte[]?> values)
    {
        foreach (var value in values)
        {
            writer.WriteInt32(value?.Length ?? -1);
            if (value is not null)
                writer.WriteBytes(value);
        }
    }
}
