using System.Buffers;

namespace Dcp.Wire;

public static partial class FrontendMessages
{
    /// <param name="version">A value of <see cref="StartupCode"/>.</param>
    /// <param name="parameters">Names and values in their order. Only <c>user</c> is required.</param>
    public static void WriteStartupMessage(
        IBufferWriter<byte> output,
        int version,
        IEnumerable<KeyValuePair<string, string>> parameters
    )
    {
        KeyValuePair<string, string>[] list = [.. parameters];
        var size = 5;
        foreach (var (name, value) in list)
        {
            // An empty name would end the packet.
            if (name.Length == 0)
                throw new ArgumentException("A startup parameter needs a name.", nameof(parameters));
            size = checked(size + MessageWriter.GetSize(name) + MessageWriter.GetSize(value));
        }
        MessageWriter writer = new(output, size);
        writer.WriteInt32(version);
        foreach (var (name, value) in list)
        {
            writer.WriteCString(name);
            writer.WriteCString(value);
        }
        writer.WriteByte(0);
        writer.End();
    }

    public static void WriteSslRequest(IBufferWriter<byte> output) => WriteRequest(output, StartupCode.SslRequest);

    public static void WriteGssEncRequest(IBufferWriter<byte> output) =>
        WriteRequest(output, StartupCode.GssEncRequest);

    /// <param name="key">4 bytes; up to 256 from protocol 3.2 on.</param>
    public static void WriteCancelRequest(IBufferWriter<byte> output, int processId, ReadOnlySpan<byte> key)
    {
        if (key.Length is < BackendMessages.MinKeyLength or > BackendMessages.MaxKeyLength)
            throw new ArgumentException("A cancel key has 4 to 256 bytes.", nameof(key));
        MessageWriter writer = new(output, 8 + key.Length);
        writer.WriteInt32(StartupCode.CancelRequest);
        writer.WriteInt32(processId);
        writer.WriteBytes(key);
        writer.End();
    }

    /// <param name="password">Clear text, or the response to md5 (<c>md5</c> and 32 hex digits).</param>
    public static void WritePassword(IBufferWriter<byte> output, string password) =>
        WriteText(output, FrontendCode.Password, password);

    /// <param name="data">The mechanism's first message; null if there is none.</param>
    public static void WriteSaslInitialResponse(IBufferWriter<byte> output, string mechanism, byte[]? data)
    {
        byte[]?[] values = [data];
        MessageWriter writer = new(
            output,
            FrontendCode.Password,
            MessageWriter.GetSize(mechanism) + ValueList.GetSize(values)
        );
        writer.WriteCString(mechanism);
        ValueList.Write(ref writer, values);
        writer.End();
    }

    public static void WriteSaslResponse(IBufferWriter<byte> output, ReadOnlySpan<byte> data)
    {
        MessageWriter writer = new(output, FrontendCode.Password, data.Length);
        writer.WriteBytes(data);
        writer.End();
    }

    private static void WriteRequest(IBufferWriter<byte> output, int code)
    {
        MessageWriter writer = new(output, 4);
        writer.WriteInt32(code);
        writer.End();
    }
}
