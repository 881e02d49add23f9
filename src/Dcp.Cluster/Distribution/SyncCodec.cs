using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Dcp.Server.Cluster;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Encodes and signs messages. dcp's account can use Corosync too, but only root can read the key. The signature is the
/// first property of the JSON object, and covers the others.
/// </summary>
/// <param name="clusterKey">Corosync's key.</param>
internal sealed class SyncCodec(byte[] clusterKey)
{
    private static readonly int s_headerLength = FormatHeader(new byte[HMACSHA256.HashSizeInBytes]).Length;

    private readonly byte[] _key = HMACSHA256.HashData(clusterKey, "dcp-sync"u8);

    internal byte[] Encode(SyncMessage message)
    {
        var properties = JsonSerializer.SerializeToUtf8Bytes(message, SyncJson.Default.SyncMessage).AsSpan(1);
        return [.. CreateHeader(properties), .. properties];
    }

    /// <summary>Null for a malformed message, and for one that only a later version of dcp understands.</summary>
    internal SyncMessage? Decode(GroupEvent.Message received)
    {
        var bytes = received.Bytes.AsSpan();
        try
        {
            var message = JsonSerializer.Deserialize(bytes, SyncJson.Default.SyncMessage);
            if (message is null || message.Set is { IsWellFormed: false })
                return null;
            var isSigned =
                bytes.Length > s_headerLength
                && CryptographicOperations.FixedTimeEquals(
                    bytes[..s_headerLength],
                    CreateHeader(bytes[s_headerLength..])
                );
            return message with { IsSigned = isSigned, Sender = received.From };
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private byte[] CreateHeader(ReadOnlySpan<byte> properties) => FormatHeader(HMACSHA256.HashData(_key, properties));

    private static byte[] FormatHeader(byte[] signature) =>
        Encoding.ASCII.GetBytes($"{{\"Signature\":\"{Convert.ToHexStringLower(signature)}\",");
}
