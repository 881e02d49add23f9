using System.Buffers.Binary;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// A hash of the names and types of a statement's columns and parameters. A driver describes a statement once and
/// decodes all results accordingly, so the shape must be the same on every server.
/// </summary>
internal static class ResultShape
{
    /// <summary>The statement has not been described.</summary>
    internal const long Unknown = 0;

    /// <summary>The statement has no result.</summary>
    internal const long NoResult = 1;

    /// <summary>The description is too long to be read, so it cannot be compared.</summary>
    internal const long TooLong = 2;

    private const int ColumnBytesAfterName = 18;

    /// <summary>PostgreSQL's FirstNormalObjectId. Only lower OIDs are the same in every database.</summary>
    private const uint FirstUserOid = 16384;

    /// <summary>A client that knows the first shape can use a statement with the second.</summary>
    internal static bool Matches(long knownShape, long otherShape) =>
        knownShape == otherShape || knownShape is Unknown or TooLong || otherShape == TooLong;

    /// <param name="parameters">The body of ParameterDescription, as on the wire.</param>
    internal static long FromParameters(ReadOnlySpan<byte> parameters) =>
        parameters.IsEmpty ? TooLong : MixBytes(NoResult, parameters);

    /// <param name="shape">The hash of the parameters.</param>
    /// <param name="columns">The body of RowDescription. The columns' tables are ignored.</param>
    internal static long WithColumns(long shape, ReadOnlySpan<byte> columns, out bool hasUserType)
    {
        hasUserType = false;
        if (shape == TooLong || columns.Length < sizeof(short))
            return TooLong;
        var rest = columns[sizeof(short)..];
        while (!rest.IsEmpty)
        {
            var nameLength = rest.IndexOf((byte)0) + 1;
            if (nameLength == 0 || rest.Length < nameLength + ColumnBytesAfterName)
                return TooLong;
            var typeOid = BinaryPrimitives.ReadInt32BigEndian(rest[(nameLength + 6)..]);
            var typeModifier = BinaryPrimitives.ReadInt32BigEndian(rest[(nameLength + 12)..]);
            hasUserType |= (uint)typeOid >= FirstUserOid;
            shape = Mix(Mix(MixBytes(shape, rest[..nameLength]), typeOid), typeModifier);
            rest = rest[(nameLength + ColumnBytesAfterName)..];
        }

        return shape;
    }

    /// <inheritdoc cref="FromParameters"/>
    internal static bool HasUserType(ReadOnlySpan<byte> parameters)
    {
        for (var offset = sizeof(short); offset + sizeof(uint) <= parameters.Length; offset += sizeof(uint))
        {
            if (BinaryPrimitives.ReadUInt32BigEndian(parameters[offset..]) >= FirstUserOid)
                return true;
        }

        return false;
    }

    private static long MixBytes(long shape, ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
            shape = Mix(shape, value);
        return shape;
    }

    /// <summary>FNV-1a. Never returns <see cref="Unknown"/>.</summary>
    private static long Mix(long shape, int value)
    {
        var mixed = unchecked((long)(((ulong)shape ^ (uint)value) * 1099511628211UL));
        return mixed == Unknown ? NoResult : mixed;
    }
}
