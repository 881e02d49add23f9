using System.Buffers.Binary;
using CsCheck;

namespace Dcp.Tests.Wire.Framing;

/// <summary>Random streams of messages, and random ways to cut them.</summary>
internal static class Streams
{
    public static readonly Gen<(byte Type, byte[] Body)[]> Messages = Gen.Select(
        Gen.Byte,
        Gen.OneOf(Gen.Byte.Array[0, 12], Gen.Byte.Array[100, 300])
    ).Array[0, 12];

    public static readonly Gen<int[]> ChunkSizes = Gen.OneOf(Gen.Int[1, 1], Gen.Int[1, 7], Gen.Int[1, 200]).Array[
        1,
        50
    ];

    public static byte[] Serialize(IEnumerable<(byte Type, byte[] Body)> messages)
    {
        MemoryStream stream = new();
        var lengthBytes = new byte[4];
        foreach (var (type, body) in messages)
        {
            stream.WriteByte(type);
            BinaryPrimitives.WriteInt32BigEndian(lengthBytes, body.Length + 4);
            stream.Write(lengthBytes);
            stream.Write(body);
        }
        return stream.ToArray();
    }

    /// <summary>Cuts the bytes into pieces of the given sizes, cycling through the sizes.</summary>
    public static IEnumerable<byte[]> SplitIntoChunks(byte[] bytes, int[] sizes)
    {
        for (int position = 0, i = 0; position < bytes.Length; i++)
        {
            var size = Math.Min(sizes[i % sizes.Length], bytes.Length - position);
            yield return bytes[position..(position + size)];
            position += size;
        }
    }

    public static bool AreEqual((byte Type, byte[] Body)[] left, List<(byte Type, byte[] Body)> right) =>
        left.Length == right.Count
        && left.Zip(right)
            .All(pair =>
                pair.First.Type == pair.Second.Type && pair.First.Body.AsSpan().SequenceEqual(pair.Second.Body)
            );
}
