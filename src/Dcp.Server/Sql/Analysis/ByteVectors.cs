using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Dcp.Server.Sql;

/// <summary>Tests of sixteen bytes of a text at once. Each byte of a result has all its bits set, or none.</summary>
internal static class ByteVectors
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Vector128<byte> Is(Vector128<byte> bytes, char letter) =>
        Vector128.Equals(bytes, Vector128.Create((byte)letter));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static Vector128<byte> IsBetween(Vector128<byte> bytes, char min, char max) =>
        Vector128.LessThanOrEqual(bytes - Vector128.Create((byte)min), Vector128.Create((byte)(max - min)));
}
