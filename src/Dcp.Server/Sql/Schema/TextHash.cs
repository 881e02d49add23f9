using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// Stands for texts that are too large to keep. It is a part of their SHA-256, because a tenant chooses the texts, and
/// a collision would give one function the analysis of another.
/// </summary>
internal readonly record struct TextHash(ulong Low, ulong High)
{
    internal static TextHash From(params ReadOnlySpan<string?> texts)
    {
        var maxLength = 0;
        foreach (var text in texts)
            maxLength += sizeof(int) + Encoding.UTF8.GetMaxByteCount(text?.Length ?? 0);

        var buffer = ArrayPool<byte>.Shared.Rent(maxLength);
        var end = 0;
        foreach (var text in texts)
        {
            var length = Encoding.UTF8.GetBytes(text, buffer.AsSpan(end + sizeof(int)));
            BinaryPrimitives.WriteInt32LittleEndian(buffer.AsSpan(end), text is null ? -1 : length);
            end += sizeof(int) + length;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(buffer.AsSpan(0, end), hash);
        ArrayPool<byte>.Shared.Return(buffer);
        return new(
            BinaryPrimitives.ReadUInt64LittleEndian(hash),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..])
        );
    }

    /// <summary>Combines two hashes, so that their order does not matter.</summary>
    internal TextHash Add(TextHash other) => unchecked(new(Low + other.Low, High + other.High));
}
