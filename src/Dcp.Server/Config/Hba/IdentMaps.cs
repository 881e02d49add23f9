namespace Dcp.Server.Config.Hba;

/// <summary>
/// The maps of auth_ident_file by name. A line is <c>MAP SYSTEM-USER USER</c>; <c>all</c> stands for every user, and a
/// name that begins with a slash is a regular expression. Immutable.
/// </summary>
public sealed class IdentMaps
{
    private readonly Dictionary<string, IdentMap> _maps = new(StringComparer.Ordinal);

    private IdentMaps() { }

    public static IdentMaps Empty { get; } = new();

    public IdentMap? Find(string name) => _maps.GetValueOrDefault(name);

    /// <summary>Reads the text of a file. An invalid line is reported and ignored.</summary>
    public static IdentMaps Parse(string text, string file, ProblemList problems) => Parse(text, file, problems, new());

    internal static IdentMaps Parse(string text, string file, ProblemList problems, ConfigMemory memory)
    {
        memory.AddRebuilt((1L + sizeof(char)) * text.Length);
        IdentMaps maps = new();
        var lineNumber = 0;
        foreach (var line in text.Split('\n'))
        {
            Position at = new(file, ++lineNumber);
            HbaTokens tokens = new(line);
            if (tokens.AtEnd)
                continue;
            var error = "expected exactly three fields: map name, system user and database user";
            if (
                tokens.TryReadWord(out var mapName, out _)
                && tokens.TryReadWord(out var systemName, out _)
                && tokens.TryReadWord(out var user, out var isUserQuoted)
                && tokens.AtEnd
                && !tokens.HasUnclosedQuote
            )
            {
                if (IdentPair.Read(systemName, user, isUserQuoted, out error) is { } pair)
                {
                    memory.AddRebuilt(pair.EstimateBytes());
                    maps.GetOrAdd(mapName).Add(pair);
                    if (pair.Limitation is { } limitation)
                        problems.Warning(at, limitation);
                }
            }

            if (error.Length > 0)
                problems.Warning(at, $"line ignored: {error}");
        }

        return maps;
    }

    private IdentMap GetOrAdd(string name)
    {
        if (_maps.TryGetValue(name, out var map))
            return map;
        return _maps[name] = new IdentMap();
    }
}
