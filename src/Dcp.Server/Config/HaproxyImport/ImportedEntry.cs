using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>An entry of [databases] while an import changes it.</summary>
internal sealed class ImportedEntry
{
    private readonly string _originalText;
    private readonly List<KeyValuePair<string, string>> _pairs;

    /// <param name="config">The entry before the import.</param>
    /// <param name="text">Its value in the file.</param>
    internal ImportedEntry(string name, DatabaseConfig config, string text)
    {
        (Name, Config, _originalText) = (name, config, text);
        _pairs = PairReader.Read(text, out _);
    }

    internal string Name { get; }

    internal DatabaseConfig Config { get; }

    /// <summary>A second entry for the same database, without the changes of this one.</summary>
    internal ImportedEntry CopyAs(string name)
    {
        ImportedEntry copy = new(name, Config, _originalText);
        if (!WildcardEntry.IsWildcard(name))
            copy.Set("dbname", Config.DbName);
        return copy;
    }

    /// <summary>Replaces the value of a key, or adds the key: dbname and host in front, others at the end.</summary>
    internal void Set(string key, string value)
    {
        var index = _pairs.FindIndex(pair => pair.Key == key);
        if (index >= 0)
            _pairs[index] = new(key, value);
        else
            _pairs.Insert(key is "dbname" or "host" ? 0 : _pairs.Count, new(key, value));
    }

    public override string ToString() =>
        $"{QuotedName()} = {string.Join(' ', _pairs.Select(pair => $"{pair.Key}={QuotedText.FormatValue(pair.Value)}"))}";

    private string QuotedName() =>
        Name.All(c => char.IsAsciiLetterOrDigit(c) || "_.-*".Contains(c)) ? Name : QuotedText.FormatName(Name);
}
