using System.Text;

namespace Dcp.Bench;

/// <summary>
/// A file that describes how to run another pooler: <c>command = ...</c>, <c>version = ...</c>, then its configuration
/// files, each introduced by a line <c>--- NAME</c>. For placeholders and conditional lines, see
/// <see cref="BenchProgram"/>.
/// </summary>
internal sealed record PeerTemplate(
    string Name,
    string Command,
    string VersionCommand,
    IReadOnlyList<(string Name, string Text)> Files
)
{
    private const string FilePrefix = "--- ";

    /// <exception cref="BenchException">The file cannot be read, or has no command.</exception>
    public static PeerTemplate Read(string path)
    {
        string text;
        try
        {
            text = File.ReadAllText(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new BenchException($"--peer: {exception.Message}");
        }

        Dictionary<string, string> settings = new(StringComparer.Ordinal);
        List<(string Name, StringBuilder Text)> files = [];
        foreach (var line in text.Split('\n').Select(line => line.TrimEnd('\r')))
        {
            if (line.StartsWith(FilePrefix, StringComparison.Ordinal))
                files.Add((line[FilePrefix.Length..].Trim(), new StringBuilder()));
            else if (files.Count > 0)
                files[^1].Text.Append(line).Append('\n');
            else if (line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name and not ['#', ..], var value])
                settings[name] = value;
        }

        return settings.TryGetValue("command", out var command)
            ? new PeerTemplate(
                Path.GetFileNameWithoutExtension(path),
                command,
                settings.GetValueOrDefault("version", ""),
                [.. files.Select(file => (file.Name, file.Text.ToString()))]
            )
            : throw new BenchException($"--peer {path}: missing line 'command = PROGRAM ARGUMENTS'");
    }

    /// <exception cref="Workload.Database.DatabaseUnavailableException">The program is missing.</exception>
    internal async Task<BenchProgram> ToProgramAsync(CancellationToken cancellation)
    {
        var version = SplitWords(VersionCommand) is [_, ..] command
            ? $"{Name}: {await BenchProgram.ReadFirstLineAsync(cancellation, command)}"
            : Name;
        return new BenchProgram(Name, version, SplitWords(Command), Files);
    }

    private static string[] SplitWords(string command) => command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
