using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>Reads the first packets for a <see cref="ScriptedBackend"/>, and declines encryption.</summary>
internal static class ScriptedStartup
{
    /// <summary>The startup packet or cancel request; null if the connection ends before.</summary>
    internal static async Task<StartupPacket?> ReadAsync(
        Connection connection,
        Signal signal,
        MessageAssembler assembler
    )
    {
        while (true)
        {
            if (TryReadPacket(connection, assembler) is { } packet)
            {
                if (packet.Kind is StartupKind.Startup or StartupKind.CancelRequest)
                    return packet;
                connection.Write("N"u8);
                connection.Flush();
                continue;
            }

            if (!connection.IsAlive)
                return null;
            await signal.WaitAsync();
        }
    }

    private static StartupPacket? TryReadPacket(Connection connection, MessageAssembler assembler)
    {
        StartupPacket? packet = null;
        var result = assembler.NextStartup(connection.Input, out var consumed, out var body);
        if (result == AssembleResult.Message)
            Assert.Equal(StartupError.None, StartupPacket.Parse(body, out packet));
        else
            Assert.Equal(AssembleResult.NeedMore, result);
        connection.Consume(consumed);
        return packet;
    }
}
