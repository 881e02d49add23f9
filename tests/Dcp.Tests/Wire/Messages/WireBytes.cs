using System.Buffers;
using System.Text;
using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

/// <summary>Writes one message and takes it apart.</summary>
internal static class WireBytes
{
    public static byte[] From(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>The body of the one message written, after a check of type and length.</summary>
    public static byte[] Body(byte type, Action<IBufferWriter<byte>> write)
    {
        var bytes = From(write);
        MessageScanner scanner = new(MessageScanner.MaxMessageLength);
        Assert.True(scanner.TryReadComplete(bytes, out var messageLength));
        Assert.Equal(bytes.Length, messageLength);
        Assert.Equal((char)type, (char)scanner.Type);
        return bytes[5..];
    }

    public static byte[] Body(BackendCode type, Action<IBufferWriter<byte>> write) => Body((byte)type, write);

    public static byte[] Body(FrontendCode type, Action<IBufferWriter<byte>> write) => Body((byte)type, write);

    /// <summary>
    /// Returns the body of a startup-phase packet, which has no type byte, after checking its length.
    /// </summary>
    public static byte[] StartupBody(Action<IBufferWriter<byte>> write)
    {
        var bytes = From(write);
        using MessageAssembler assembler = new(MessageAssembler.MaxStartupLength);
        Assert.Equal(AssembleResult.Message, assembler.NextStartup(bytes, out var consumed, out var body));
        Assert.Equal(bytes.Length, consumed);
        return body.ToArray();
    }

    public static string Text(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    public static List<string?> Texts(WireValues values)
    {
        List<string?> list = [];
        foreach (var value in values)
            list.Add(value.IsNull ? null : Text(value.Bytes));
        return list;
    }

    public static List<int> Formats(FormatList formats)
    {
        List<int> list = [];
        for (var i = 0; i < formats.Count; i++)
            list.Add(formats[i]);
        return list;
    }
}
