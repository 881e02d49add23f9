namespace Dcp.Server.Config.Hba;

/// <summary>The databases or users that a rule applies to. Immutable.</summary>
internal sealed class HbaNames
{
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly List<NamePattern> _patterns = [];
    private bool _matchesAll;
    private bool _matchesSameUser;
    private bool _matchesReplication;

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
            return $"{word}: matching by role membership is not supported";
        else if (word.StartsWith('@'))
            return AddFile(word[1..], readFile);
        else
            _names.Add(word);
        return "";
    }

    private string AddFile(string file, Func<string, string?> readFile)
    {
        if (readFile(file) is not { } text)
            return $"cannot read file {file}";
        foreach (var line in text.Split('\n'))
        {
            HbaTokens tokens = new(line);
            while (!tokens.AtEnd)
            {
                if (!tokens.TryReadWord(out var word, out var isQuoted))
                    tokens.SkipComma();
                else if (AddFromFile(word, isQuoted) is { Length: > 0 } error)
                    return $"file {file}: {error}";
            }
        }

        return "";
    }

    /// <summary>Adds a word from a file of names, where <c>all</c> is the only keyword.</summary>
    private string AddFromFile(string word, bool isQuoted)
    {
        if (NamePattern.IsPattern(word))
            return Add(word, isQuoted, isDatabaseList: false, _ => null);
        if (!isQuoted && word == "all")
            _matchesAll = true;
        else
            _names.Add(word);
        return "";
    }
}
