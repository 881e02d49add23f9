namespace Dcp.Server.Config.Hba;

/// <summary>The databases or users that a rule applies to. Immutable.</summary>
internal sealed class HbaNames : IEquatable<HbaNames>
{
    /// <summary>PostgreSQL's limit for files that name each other.</summary>
    private const int MaxFileDepth = 10;

    /// <summary>Lists that name each other several times would otherwise take exponential time.</summary>
    private const int MaxNestedFiles = 1000;

    private const int BytesPerList = 300;
    private const int BytesPerName = 50;

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly List<NamePattern> _patterns = [];
    private int _fileDepth;
    private int _nestedFileCount;
    private bool _matchesAll;
    private bool _matchesSameUser;
    private bool _matchesReplication;

    /// <summary>
    /// The first reason why the list may miss names that PostgreSQL would match; null if there is none. Its other names
    /// still count, so that a rule which rejects them keeps doing so.
    /// </summary>
    internal string? Limitation { get; private set; }

    private (bool, bool, bool) Keywords => (_matchesAll, _matchesSameUser, _matchesReplication);

    /// <summary>
    /// Reads a list of names, keywords and files with names (<c>@file</c>). Null if it is invalid;
    /// <paramref name="error"/> then has the reason.
    /// </summary>
    /// <param name="isDatabaseList">In a list of databases, <c>sameuser</c> and <c>replication</c> are
    /// keywords.</param>
    /// <param name="readFile">Returns the text of a file that the list names, or null.</param>
    internal static HbaNames? Read(
        HbaTokens tokens,
        bool isDatabaseList,
        Func<string, string?> readFile,
        out string error
    )
    {
        HbaNames names = new();
        do
        {
            if (!tokens.TryReadWord(out var word, out var isQuoted))
            {
                error = isDatabaseList ? "missing database" : "missing user";
                return null;
            }

            error = names.Add(word, isQuoted, isDatabaseList, readFile);
            if (error.Length > 0)
                return null;
        } while (tokens.SkipComma());
        return names;
    }

    /// <summary>The list contains the client's database.</summary>
    internal bool MatchesDatabase(in HbaClient client)
    {
        if (client.IsReplication)
            return _matchesReplication;
        return Matches(client.Database) || (_matchesSameUser && client.Database == client.User);
    }

    internal bool MatchesUser(string user) => Matches(user);

    internal long EstimateBytes() =>
        BytesPerList
        + _names.Sum(name => BytesPerName + (sizeof(char) * (long)name.Length))
        + _patterns.Sum(pattern => pattern.EstimateBytes());

    public bool Equals(HbaNames? other) =>
        other is not null
        && Keywords == other.Keywords
        && Limitation == other.Limitation
        && _names.SetEquals(other._names)
        && _patterns.Select(pattern => pattern.Text).SequenceEqual(other._patterns.Select(pattern => pattern.Text));

    public override bool Equals(object? obj) => Equals(obj as HbaNames);

    public override int GetHashCode() =>
        _names
            .Concat(_patterns.Select(pattern => pattern.Text))
            .Aggregate(Keywords.GetHashCode(), (hash, text) => hash ^ text.GetHashCode(StringComparison.Ordinal));

    private bool Matches(string name)
    {
        if (_matchesAll || _names.Contains(name))
            return true;
        foreach (var pattern in _patterns)
        {
            if (pattern.Matches(name))
                return true;
        }

        return false;
    }

    private string Add(string word, bool isQuoted, bool isDatabaseList, Func<string, string?> readFile)
    {
        if (NamePattern.IsPattern(word))
        {
            if (NamePattern.Read(word, out var error) is not { } pattern)
                return error;
            _patterns.Add(pattern);
            Limitation ??= pattern.Limitation;
        }
        else if (isQuoted)
            _names.Add(word);
        else if (word == "all")
            _matchesAll = true;
        else if (isDatabaseList && word == "sameuser")
            _matchesSameUser = true;
        else if (isDatabaseList && word == "replication")
            _matchesReplication = true;
        else if (word is "samerole" or "samegroup" || word.StartsWith('+'))
            return DescribeMembership(word);
        else if (word.StartsWith('@'))
            return AddFile(word[1..], isDatabaseList, readFile);
        else
            _names.Add(word);
        return "";
    }

    private string AddFile(string file, bool isDatabaseList, Func<string, string?> readFile)
    {
        if (_fileDepth >= MaxFileDepth || (_fileDepth > 0 && ++_nestedFileCount > MaxNestedFiles))
            return $"file {file}: circular or too deeply nested lists";
        if (readFile(file) is not { } text)
            return $"cannot read file {file}";

        _fileDepth++;
        var error = "";
        foreach (var (word, isQuoted) in HbaTokens.ReadAllWords(text))
        {
            var reason = AddFromFile(word, isQuoted, file, isDatabaseList, readFile);
            if (reason.Length == 0)
                continue;
            if (_fileDepth == 1 && NamePattern.IsPattern(word))
                error = $"file {file}: {reason}";
            Limitation ??= $"file {file}: {reason}";
        }

        _fileDepth--;
        return error;
    }

    /// <summary>Adds a word from a file of names. Returns the reason if it cannot match as in PostgreSQL.</summary>
    private string AddFromFile(
        string word,
        bool isQuoted,
        string file,
        bool isDatabaseList,
        Func<string, string?> readFile
    )
    {
        if (!isQuoted && word is ['@', _, ..])
            return AddFile(Path.Combine(Path.GetDirectoryName(file) ?? "", word[1..]), isDatabaseList, readFile);
        if (isQuoted || word is not ("samerole" or "samegroup" or "@" or ['+', ..]))
            return Add(word, isQuoted, isDatabaseList, readFile);

        _names.Add(word);
        var isMembership = isDatabaseList ? word is "samerole" or "samegroup" : word.StartsWith('+');
        return isMembership ? DescribeMembership(word) : "";
    }

    private static string DescribeMembership(string word) => $"{word}: matching by role membership is not supported";
}
