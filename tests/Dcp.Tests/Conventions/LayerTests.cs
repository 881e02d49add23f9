using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>The layers of Dcp.Server (its directories) stand in an order; each uses only those before it.</summary>
public sealed partial class LayerTests
{
    private const string Server = "src/Dcp.Server/";

    [Fact]
    public void Layers_use_only_the_layers_before_them() =>
        Repository.AssertNone(ServerSources().SelectMany(FindViolations));

    /// <summary>
    /// A project's inner folders may share its namespace, where all of it is one vocabulary; a layer is a namespace.
    /// </summary>
    [Fact]
    public void Namespaces_follow_folders() =>
        Repository.AssertNone(
            from source in Repository.Sources
            let folders = source.Path.Split('/').Skip(1).SkipLast(1).ToArray()
            let declared = NamespaceRegex().Match(source.Code).Groups[1].Value
            where declared.Length > 0 && folders.Length > 0
            let layer = string.Join('.', folders.Take(folders[0] == "Dcp.Server" ? 2 : 1))
            where !IsWithin(string.Join('.', folders), declared) || !IsWithin(declared, layer)
            select $"{source.Path}: {declared}"
        );

    private static bool IsWithin(string inner, string outer) =>
        (inner + '.').StartsWith(outer + '.', StringComparison.Ordinal);

    private static IEnumerable<SourceFile> ServerSources() =>
        Repository.Sources.Where(source => source.Path.StartsWith(Server, StringComparison.Ordinal));

    private static string GetLayer(SourceFile source)
    {
        var inside = source.Path[Server.Length..];
        var slash = inside.IndexOf('/', StringComparison.Ordinal);
        return slash < 0 ? "" : inside[..slash];
    }

    private static IEnumerable<string> FindViolations(SourceFile source)
    {
        // A file outside of all layers stands before them, and may use none.
        string[] after = [.. ArchitectureMap.Layers.SkipWhile(layer => layer != GetLayer(source)).Skip(1)];
        var forbidden = ArchitectureMap.Layers.Contains(GetLayer(source)) ? after : [.. ArchitectureMap.Layers];
        return from Match use in UseRegex().Matches(source.Code)
            where forbidden.Contains(use.Groups[1].Value)
            select $"{source.Path}:{source.GetLine(use.Index)} uses {use.Groups[1].Value}, which comes after its layer";
    }

    [GeneratedRegex(@"\bDcp\.Server\.(\w+)")]
    private static partial Regex UseRegex();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex NamespaceRegex();
}
