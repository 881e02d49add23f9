using System.Text;

namespace Dcp.Server.Sql;

/// <summary>The ways in which a statement uses a name.</summary>
internal enum NameUse : byte
{
    Call,

    /// <summary>Any mention of a table or view.</summary>
    Read,

    Write,
}

/// <summary>
/// A name and its use as one number. Case and schema do not count, and a name ends at its first letter that is not
/// ASCII, so the key is the same in every encoding. Names with the same key share their effects, which only makes the
/// analysis more cautious.
/// </summary>
internal static class NameKey
{
    /// <summary>Stands for every statement: operators, casts and domains run functions without a name.</summary>
    internal const ulong EveryStatement = 3;

    /// <summary>Stands for every change of the schema, which runs event triggers.</summary>
    internal const ulong SchemaChange = 7;

    /// <summary>Stands for a table whose name is computed.</summary>
    internal const ulong AnyTable = 8;

    /// <summary>PostgreSQL cuts names after 63 bytes, or up to three bytes earlier to keep a character whole.</summary>
    private const int MaxNameLength = 60;

    /// <summary>The key for <see cref="NameUse.Call"/>.</summary>
    internal static ulong From(ReadOnlySpan<byte> name)
    {
        var hash = 14695981039346656037;
        foreach (var letter in name[..Math.Min(name.Length, MaxNameLength)])
        {
            // A quote is doubled in a text, but not in the catalog.
            if (letter is >= 0x80 or (byte)'"')
                return (hash ^ 0x80) << 2;

            hash = (hash ^ (uint)(letter | 0x20)) * 1099511628211;
        }

        return hash << 2;
    }

    internal static ulong From(string name) => From(Encoding.UTF8.GetBytes(name));

    internal static ulong WithUse(ulong key, NameUse use) => (key & ~3UL) | (byte)use;

    internal static NameUse GetUse(ulong key) => (NameUse)(key & 3);
}
