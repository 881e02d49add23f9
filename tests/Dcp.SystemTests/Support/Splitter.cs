using System.Net.Sockets;

namespace Dcp.SystemTests.Support;

/// <summary>Sends bytes in pieces. The same seed splits them at the same places. Not thread-safe.</summary>
internal sealed class Splitter(string seed)
{
    // string.GetHashCode differs between processes.
    private readonly Random _random = new(seed.Aggregate(0, (hash, letter) => (hash * 31) + letter));

    /// <summary>Sends the bytes in up to four pieces. Some end early, where the first message has its header.</summary>
    internal Task SendAsync(Socket socket, ReadOnlyMemory<byte> bytes) =>
        SendAsync(
            socket,
            bytes,
            [
                .. Enumerable
                    .Range(0, _random.Next(4))
                    .Select(_ => _random.Next(_random.Next(3) == 0 ? Math.Min(bytes.Length, 12) : bytes.Length)),
            ]
        );

    /// <summary>Sends the bytes in pieces that end at the given offsets.</summary>
    internal static async Task SendAsync(Socket socket, ReadOnlyMemory<byte> bytes, int[] splitPoints)
    {
        var sentLength = 0;
        foreach (var end in splitPoints.Append(bytes.Length).Order().Distinct())
        {
            // Without a pause, the receiver would usually read the pieces together.
            if (sentLength > 0)
                await Delay.ElapseAsync(1);
            while (sentLength < end)
                sentLength += await socket.SendAsync(bytes[sentLength..end], TestContext.Current.CancellationToken);
        }
    }
}
