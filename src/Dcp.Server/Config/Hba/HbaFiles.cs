using Dcp.Server.Config.Ini;
using Dcp.Wire;

namespace Dcp.Server.Config.Hba;

/// <summary>Reads auth_hba_file and the files that it refers to.</summary>
internal static class HbaFiles
{
    /// <summary>
    /// The rules. Empty without a file, and null if it cannot be read. No client can then log in by a rule, which is a
    /// strict-mode error if rules are needed.
    /// </summary>
    internal static HbaRules? Read(
        PoolerSettings settings,
        ProblemList problems,
        Func<string, Position> positionOf,
        ConfigMemory memory
    )
    {
        var file = settings.AuthHbaFile;
        var severity = settings.AuthType == AuthType.Hba ? ProblemSeverity.ErrorIfStrict : ProblemSeverity.Warning;
        if (file.Length == 0)
        {
            if (settings.AuthType == AuthType.Hba)
                problems.Add(severity, positionOf("auth_type"), "auth_type = hba requires auth_hba_file");
            return HbaRules.Empty;
        }

        List<string> loadedPaths = [];
        var identMaps = IdentMaps.Empty;
        if (
            settings.AuthIdentFile is { Length: > 0 } identFile
            && ReadText("auth_ident_file", identFile) is { } identText
        )
            identMaps = IdentMaps.Parse(identText, identFile, problems, memory);
        if (ReadText("auth_hba_file", file) is not { } text)
            return null;
        var rules = HbaRules.Parse(
            text,
            file,
            identMaps,
            ReadReferencedFile,
            problems,
            ListFolder,
            name => IsMissing(GetPath(name)),
            memory,
            enforcesRejections: settings is { AuthType: AuthType.Hba, DefaultsChoice: not DefaultsChoice.PgBouncer }
        );
        rules.Files = loadedPaths;
        return rules;

        string? ReadText(string setting, string path)
        {
            loadedPaths.Add(path);
            if (TextFile.Read(path, TextFile.MaxConfigSize, out _, out var error) is { } content)
                return WireText.HasEscapes(content) ? DropInvalidLines(content, path, problems) : content;
            problems.Add(severity, positionOf(setting), $"{setting} {path}: {error}");
            return null;
        }

        string? ReadReferencedFile(string name)
        {
            loadedPaths.Add(GetPath(name));
            var content = TextFile.Read(GetPath(name), TextFile.MaxConfigSize, out _, out _);
            return WireText.HasEscapes(content) ? null : content;
        }

        IReadOnlyList<string>? ListFolder(string name)
        {
            loadedPaths.Add(GetPath(name));
            return ListIncluded(GetPath(name))?.Select(included => Path.Combine(name, included)).ToList();
        }

        string GetPath(string name) => Path.Combine(Path.GetDirectoryName(file) ?? "", name);
    }

    private static string DropInvalidLines(string text, string path, ProblemList problems)
    {
        var lines = text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (!WireText.HasEscapes(lines[i]))
                continue;
            problems.ErrorIfStrict(new Position(path, i + 1), TextFile.InvalidUtf8Message);
            lines[i] = "";
        }

        return string.Join('\n', lines);
    }

    /// <summary>The names of the files that PostgreSQL would read, in its order; null if that fails.</summary>
    private static IEnumerable<string>? ListIncluded(string folder)
    {
        try
        {
            var names = Directory.GetFiles(folder, "*.conf").Select(path => Path.GetFileName(path));
            return names.Where(name => name[0] != '.').Order(StringComparer.Ordinal);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Unlike File.Exists, this does not call a file in a forbidden directory missing.</summary>
    private static bool IsMissing(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return exception is FileNotFoundException or DirectoryNotFoundException;
        }
    }
}
