using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Net;

namespace Dcp.Tests.Net.Conformance;

/// <summary>Behaviors of test peers. All run on the connection's reactor.</summary>
internal static class ConnectionScripts
{
    /// <summary>Echoes all input until the peer ends, then closes.</summary>
    internal static async Task EchoAsync(Connection connection)
    {
        var activity = AttachSignal(connection);
        while (true)
        {
            if (connection.Input.Length > 0 && !connection.IsCongested)
            {
                connection.Write(connection.Input);
                connection.Consume(connection.Input.Length);
                connection.Flush();
            }

            if (connection.Error != SocketError.Success || (connection.InputEnded && connection.Input.Length == 0))
                break;
            await activity.WaitAsync();
        }

        connection.Close();
    }

    internal static void Echo(Connection connection) => _ = EchoAsync(connection);

    /// <summary>Makes a new signal the connection's owner, so that any activity sets it.</summary>
    internal static Signal AttachSignal(Connection connection)
    {
        Signal activity = new(connection.Reactor);
        connection.Owner = activity;
        return activity;
    }

    /// <summary>
    /// Sends bytes in pieces of random size, waiting while the connection is congested. False when it broke.
    /// </summary>
    internal static async Task<bool> SendAsync(
        Connection connection,
        Signal activity,
        ReadOnlyMemory<byte> bytes,
        Random random
    )
    {
        while (bytes.Length > 0)
        {
            while (connection.IsCongested && connection.Error == SocketError.Success)
                await activity.WaitAsync();
            if (connection.Error != SocketError.Success)
                return false;
            var chunk = bytes[..Math.Min(bytes.Length, NextChunkSize(random))];
            connection.Write(chunk.Span);
            connection.Flush();
            bytes = bytes[chunk.Length..];
        }

        return true;
    }

    /// <summary>Takes <paramref name="count"/> bytes, or as many as come until the end or a failure.</summary>
    internal static async Task<byte[]> ReceiveAsync(
        Connection connection,
        Signal activity,
        int count,
        Random? random = null
    )
    {
        var bytes = new byte[count];
        var length = 0;
        while (true)
        {
            var chunkLength = Math.Min(count - length, connection.Input.Length);
            if (random is not null)
                chunkLength = Math.Min(chunkLength, NextChunkSize(random));
            connection.Input[..chunkLength].CopyTo(bytes.AsSpan(length));
            connection.Consume(chunkLength);
            length += chunkLength;
            if (length == count)
                return bytes;
            if (connection.Input.Length > 0)
                continue;
            if (!connection.IsAlive)
                return bytes[..length];
            await activity.WaitAsync();
        }
    }

    /// <summary>Discards input until the connection ends.</summary>
    internal static async Task DrainAsync(Connection connection, Signal activity)
    {
        while (true)
        {
            connection.Consume(connection.Input.Length);
            if (!connection.IsAlive)
                return;
            await activity.WaitAsync();
        }
    }

    /// <summary>Completes after a while on the reactor's own clock.</summary>
    internal static async Task PauseAsync(Reactor reactor, TimeSpan duration)
    {
        Signal elapsed = new(reactor);
        reactor.Schedule(duration, elapsed.Set);
        await elapsed.WaitAsync();
    }

    internal static byte[] RandomBytes(int size, int seed)
    {
        // Eight at once: Random takes a step for each byte, and tests send hundreds of millions.
        var words = new ulong[(size + 7) / 8];
        var state = (ulong)seed;
        for (var i = 0; i < words.Length; i++)
        {
            state = unchecked((state * 6364136223846793005) + 1442695040888963407);
            words[i] = state ^ (state >> 33);
        }

        return MemoryMarshal.AsBytes(words.AsSpan())[..size].ToArray();
    }

    /// <summary>Mostly small, sometimes large: 1 byte to 128 KiB.</summary>
    private static int NextChunkSize(Random random) => 1 + random.Next(1 << random.Next(1, 18));
}
