namespace Dcp.Server.Config.Hba;

/// <summary>Reads auth_hba_file with its includes, like PostgreSQL 16 and later. Used once, by one thread.</summary>
internal sealed class HbaReader(
    IdentMaps maps,
    Func<string, string?> readFile,
    Func<string, IReadOnlyList<string>?> listFolder,
    ProblemList problems,
    List<HbaRule> rules
)
{
    /// <summary>PostgreSQL's limit, which also ends a file that includes itself.</summary>
    private const int MaxIncludeDepth = 10;

    /// <summary>
    /// Reads a file. False if an included file cannot be read. Then no rule is used, because the missing file might
    /// refuse a client that a later line accepts.
    /// </summary>
    /// <param name="folder">The file's directory, relative to that of auth_hba_file.</param>
    internal bool Read(string text, string file, string folder, int depth)
    {
        var lineNumber = 0;
        foreach (var line in text.Split('\n'))
        {
            Position at = new(file, ++lineNumber);
            HbaTokens tokens = new(line);
            if (tokens.AtEnd)
                continue;
            new HbaTokens(line).TryReadWord(out var firstWord, out _);
            switch (firstWord)
            {
                case "include" or "include_if_exists" or "include_dir":
                    if (!Include(tokens, at, folder, depth))
                        return false;
                    break;
                case "hostgssenc":
                    // dcp does not offer encryption by GSSAPI, so no client can match.
                    break;
                default:
                    AddRule(tokens, at, folder);
                    break;
            }
        }

        return true;
    }

    private void AddRule(HbaTokens tokens, Position at, string folder)
    {
        var rule = HbaLine.Read(tokens, at.Line, maps, name => readFile(Path.Combine(folder, name)), out var error);
        if (rule is null || tokens.HasUnclosedQuote)
        {
            problems.Warning(at, $"line ignored: {(tokens.HasUnclosedQuote ? "unterminated quote" : error)}");
            return;
        }

        if (rule.Addresses.HasStrayBits)
            problems.Warning(at, "the address has bits set outside its mask; they are ignored");
        rules.Add(rule);
    }

    private bool Include(HbaTokens tokens, Position at, string folder, int depth)
    {
        tokens.TryReadWord(out var directive, out _);
        tokens.TryReadWord(out var name, out _);
        var path = Path.Combine(folder, name);
        var files =
            name.Length == 0 ? null
            : directive == "include_dir" ? listFolder(path)
            : (IReadOnlyList<string>)[path];
        if (files is null || depth >= MaxIncludeDepth)
            return Fail(
                at,
                $"{directive} {name}",
                depth >= MaxIncludeDepth ? "circular or too deeply nested includes" : "cannot be read"
            );
        foreach (var includedFile in files)
        {
            if (readFile(includedFile) is { } text)
            {
                if (!Read(text, includedFile, Path.GetDirectoryName(includedFile) ?? "", depth + 1))
                    return false;
            }
            else if (directive != "include_if_exists")
            {
                return Fail(at, $"{directive} {name}", $"{includedFile} cannot be read");
            }
        }

        return true;
    }

    private bool Fail(Position at, string subject, string reason)
    {
        problems.ErrorIfStrict(at, $"{subject}: {reason}; all following rules are ignored");
        return false;
    }
}
