using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Dcp.Wire;

/// <summary>
/// The parameters of a startup packet in their order. As in PostgreSQL, the four names that belong to the protocol
/// (<c>user</c>, <c>database</c>, <c>options</c>, <c>replication</c>) must match exactly. All others are names of
/// settings, for which the case of ASCII letters does not matter. If a name is repeated, the last value counts.
/// Immutable.
/// </summary>
public sealed class StartupParameters : IReadOnlyList<KeyValuePair<string, string>>
{
    private const string ProtocolOptionPrefix = "_pq_.";

    private readonly KeyValuePair<string, string>[] _list;

    public StartupParameters(IEnumerable<KeyValuePair<string, string>> parameters)
        : this(parameters.ToArray()) { }

    /// <param name="list">The parameters. The array is kept, not copied.</param>
    internal StartupParameters(KeyValuePair<string, string>[] list)
    {
        _list = list;
        List<string>? protocolOptions = null;
        foreach (var (name, value) in list)
        {
            if (name == "user")
                User = value;
            else if (name == "database")
                Database = value;
            else if (name == "options")
                Options = value;
            else if (name == "replication")
                Replication = value;
            else if (IsProtocolOption(name))
                (protocolOptions ??= []).Add(name);
        }
        Database = Database is { Length: > 0 } ? Database : User;
        ProtocolOptions = protocolOptions ?? (IReadOnlyList<string>)[];
    }

    public static StartupParameters Empty { get; } = new([]);

    public string? User { get; }

    /// <summary>The requested database, or the user's name if there is none or an empty one.</summary>
    public string? Database { get; }

    public string? Options { get; }

    public string? Replication { get; }

    /// <summary>
    /// Names that begin with <c>_pq_.</c>. These are options of the protocol, which the server must list in
    /// NegotiateProtocolVersion if it does not know them.
    /// </summary>
    public IReadOnlyList<string> ProtocolOptions { get; }

    public int Count => _list.Length;

    public KeyValuePair<string, string> this[int index] => _list[index];

    /// <summary>The name belongs to the protocol, and is therefore case-sensitive.</summary>
    public static bool IsReserved(string name) => name is "user" or "database" or "options" or "replication";

    /// <summary>The name belongs to <see cref="ProtocolOptions"/>.</summary>
    public static bool IsProtocolOption(string name) => name.StartsWith(ProtocolOptionPrefix, StringComparison.Ordinal);

    /// <summary>Both names are those of the same parameter.</summary>
    public static bool IsSameName(string left, string right) =>
        IsReserved(left) || IsReserved(right) ? left == right : EqualsIgnoringAsciiCase(left, right);

    public bool TryGet(string name, [NotNullWhen(true)] out string? value)
    {
        value = Find(name);
        return value is not null;
    }

    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() =>
        ((IEnumerable<KeyValuePair<string, string>>)_list).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private string? Find(string name)
    {
        for (var i = _list.Length - 1; i >= 0; i--)
        {
            if (IsSameName(_list[i].Key, name))
                return _list[i].Value;
        }
        return null;
    }

    private static bool EqualsIgnoringAsciiCase(string left, string right)
    {
        if (left.Length != right.Length)
            return false;
        for (var i = 0; i < left.Length; i++)
        {
            if (left[i] == right[i])
                continue;
            if (!char.IsAsciiLetter(left[i]) || (left[i] ^ right[i]) != 0x20)
                return false;
        }
        return true;
    }
}
