using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace Dcp.Cluster.Distribution;

/// <summary>One version of the files that all nodes share.</summary>
/// <param name="Files">The content of each file, by its path within <see cref="ConfigDirectory"/>.</param>
internal sealed record ConfigSet(IReadOnlyDictionary<string, byte[]> Files)
{
    internal const string MainFile = "dcp.ini";

    /// <summary>A set travels in one message, which each node keeps in memory.</summary>
    internal const int MaxSize = 16 << 20;

    internal static ConfigSet Empty { get; } = new(new Dictionary<string, byte[]>());

    /// <summary>Identifies the set. Pacemaker's configuration has only this, and none of the content.</summary>
    [JsonIgnore]
    internal string Digest =>
        field ??= Hash(
            Encoding.UTF8.GetBytes(
                string.Concat(
                    Files
                        .OrderBy(file => file.Key, StringComparer.Ordinal)
                        .Select(file => $"{file.Key}\0{Hash(file.Value)}\n")
                )
            )
        );

    /// <summary>A name with the digest's separators could give another set the same digest.</summary>
    [JsonIgnore]
    internal bool IsWellFormed => Files.All(file => file.Value is not null && !file.Key.Any(char.IsControl));

    internal Dictionary<string, string> HashFiles() => Files.ToDictionary(file => file.Key, file => Hash(file.Value));

    internal static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content))[..32];
}
