using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>The names of shared libraries, as LOAD and shared_preload_libraries spell them.</summary>
internal static partial class LibraryNames
{
    private const int MaxCount = 32;
    private const int MaxLength = 1024;

    /// <summary>Stands for libraries whose names dcp does not know. They never count as preloaded.</summary>
    internal static string[] Unknown { get; } = [""];

    /// <summary>The library that the current token names.</summary>
    internal static string[] Read(scoped in SqlLexer lexer) =>
        lexer.TryGetString(out var name) && name.Length <= MaxLength && Ascii.IsValid(name)
            ? [Encoding.ASCII.GetString(name)]
            : Unknown;

    /// <summary>The names in either list; the first list itself if the other adds nothing.</summary>
    internal static string[] Union(string[] first, string[] other)
    {
        if (other.Length == 0 || first == Unknown)
            return first;

        string[] names = [.. first.Union(other)];
        return other == Unknown || names.Length > MaxCount ? Unknown
            : names.Length == first.Length ? first
            : names;
    }

    /// <param name="list">The value of shared_preload_libraries.</param>
    /// <param name="libraryDirectory">The path that $libdir stands for; null if it is unknown.</param>
    internal static bool AreAllIn(string[] names, string list, string? libraryDirectory)
    {
        var listed = ItemPattern().Matches(list).Select(item => Normalize(item.Groups["name"].Value));
        return names.Length > 0 && names != Unknown && !names.Select(Normalize).Except(listed).Any();

        string Normalize(string name)
        {
            name = name.StartsWith('/') ? Path.GetFullPath(name) : name;
            if (libraryDirectory is not null && name.StartsWith($"{libraryDirectory}/", StringComparison.Ordinal))
                name = $"$libdir{name[libraryDirectory.Length..]}";
            return OptionalPartPattern().Replace(name, "");
        }
    }

    [GeneratedRegex("""["](?<name>([^"]|"")*)["]|(?<name>[^,\s]([^,]*[^,\s])?)""")]
    private static partial Regex ItemPattern();

    /// <summary>Users other than superusers can only load a library through a link in the directory plugins.</summary>
    [GeneratedRegex(@"^\$libdir/(plugins/)?|\.(so|dylib|dll)$")]
    private static partial Regex OptionalPartPattern();
}
