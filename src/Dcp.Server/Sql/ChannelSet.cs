using System.Collections.Immutable;
using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The channels that a client or a server listens to: an immutable set of names as the database has them. Equal sets
/// are replaced by one object when they are compared. Adding or removing a name does not copy the others.
/// </summary>
internal sealed class ChannelSet
{
    internal static readonly ChannelSet Empty = new([]);

    /// <summary>The set of a server that may listen to anything. Equal to no other set.</summary>
    internal static readonly ChannelSet Unknown = new([]);

    private readonly ImmutableSortedSet<string> _names;

    private ChannelSet(ImmutableSortedSet<string> names) => _names = names;

    internal int Count => _names.Count;

    internal IEnumerable<string> Names => _names;

    /// <summary>The set certainly has no channels.</summary>
    internal bool IsEmpty => ReferenceEquals(this, Empty);

    internal static ChannelSet From(IEnumerable<string> names) =>
        Wrap(names.ToImmutableSortedSet(StringComparer.Ordinal));

    internal bool Contains(string name) => _names.Contains(name);

    internal bool Matches(ChannelSet other) =>
        ReferenceEquals(this, other)
        || (
            !ReferenceEquals(this, Unknown)
            && !ReferenceEquals(other, Unknown)
            && Count == other.Count
            && _names.SequenceEqual(other._names)
        );

    internal ChannelSet Without(ChannelSet other) =>
        other.Count < Count / 2 ? Wrap(_names.Except(other._names)) : From(_names.Where(name => !other.Contains(name)));

    internal ChannelSet With(ChannelSet other) =>
        other.Count == 0 ? this
        : Count == 0 ? other
        : Wrap(_names.Union(other._names));

    /// <summary>
    /// The SQL that changes the channels of a session to <paramref name="desired"/>. Empty if they are equal.
    /// </summary>
    internal string GetSyncSql(ChannelSet desired)
    {
        if (Matches(desired))
            return "";
        if (ReferenceEquals(this, Unknown))
            return "UNLISTEN *;" + Empty.GetDiffSql(desired);
        return desired.IsEmpty ? "UNLISTEN *" : GetDiffSql(desired);
    }

    /// <summary>Like <see cref="GetSyncSql"/>, but leaves channels alone that are in neither set.</summary>
    internal string GetDiffSql(ChannelSet desired)
    {
        StringBuilder sql = new();
        foreach (var name in Without(desired)._names)
            sql.Append("UNLISTEN ").Append(Quote.Identifier(name)).Append(';');
        foreach (var name in desired.Without(this)._names)
            sql.Append("LISTEN ").Append(Quote.Identifier(name)).Append(';');
        return sql.ToString();
    }

    private static ChannelSet Wrap(ImmutableSortedSet<string> names) => names.IsEmpty ? Empty : new ChannelSet(names);
}
