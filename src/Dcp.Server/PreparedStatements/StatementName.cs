using System.Diagnostics.CodeAnalysis;

namespace Dcp.Server.PreparedStatements;

/// <summary>Compares names of prepared statements as bytes. Like PostgreSQL, only the first 63 count.</summary>
internal sealed class StatementName : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    private const int SignificantLength = 63;

    internal static StatementName Comparer { get; } = new();

    public bool Equals(byte[]? x, byte[]? y) => x is null || y is null ? ReferenceEquals(x, y) : Equals(x.AsSpan(), y);

    public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => AreEqual(alternate, other);

    internal static bool AreEqual(ReadOnlySpan<byte> x, ReadOnlySpan<byte> y) => Truncate(x).SequenceEqual(Truncate(y));

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        HashCode hash = new();
        hash.AddBytes(Truncate(alternate));
        return hash.ToHashCode();
    }

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

    /// <summary>The part of a name that counts.</summary>
    internal static ReadOnlySpan<byte> Truncate(ReadOnlySpan<byte> name) =>
        name.Length > SignificantLength ? name[..SignificantLength] : name;
}
