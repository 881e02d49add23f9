using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Messages as bytes.</summary>
internal static class MessageBytes
{
    internal static byte[] From(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        return output.WrittenSpan.ToArray();
    }

    internal static byte[] Startup(string user, string database, int version = StartupCode.Protocol30) =>
        From(output =>
            FrontendMessages.WriteStartupMessage(output, version, [new("user", user), new("database", database)])
        );
}
