using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>The layers of Dcp.Server (its directories) stand in an order; each uses only those before it.</summary>
public sealed partial class LayerTests
{
    private const string ServerPath = "src/Dcp.Server/";
    private const string SessionPath = ServerPath + "Session/";

    [Fact]
    public void Layers_use_only_the_layers_before_them() =>
        Repository.AssertNone(ServerSources().SelectMany(FindViolations));

    /// <summary>
    /// Subfolders may share their project's namespace, but each layer of Dcp.Server has its own.
    /// </summary>
    [Fact]
    public void Namespaces_follow_folders() =>
        Repository.AssertNone(
            from source in Repository.Sources
            let folders = source.Path.Split('/').Skip(1).SkipLast(1).ToArray()
            let ns = NamespaceRegex().Match(source.Code).Groups[1].Value
            where ns.Length > 0 && folders.Length > 0
            let layer = string.Join('.', folders.Take(folders[0] == "Dcp.Server" ? 2 : 1))
            where !IsWithin(string.Join('.', folders), ns) || !IsWithin(ns, layer)
            select $"{source.Path}: {ns}"
        );

    /// <summary>
    /// The folders of Session share a namespace, so this looks for the names of their types. The files directly in
    /// Session tie the folders together, and may use all of them.
    /// </summary>
    [Fact]
    public void Session_folders_use_only_the_folders_before_them()
    {
        var sources = (
            from source in Repository.Sources
            where source.Path.StartsWith(SessionPath, StringComparison.Ordinal)
            let path = source.Path[SessionPath.Length..].Split('/')
            where path.Length > 1
            select (Source: source, Folder: path[0])
        ).ToArray();
        List<string> order = [.. ArchitectureMap.SessionFolders];
        Assert.Equal(order.Order(), sources.Select(file => file.Folder).Distinct().Order());
        var folderOf = sources
            .SelectMany(file =>
                DeclarationRegex().Matches(file.Source.Code).Select(type => (type.Groups[1].Value, file.Folder))
            )
            .Distinct()
            .ToDictionary();
        Repository.AssertNone(
            from file in sources
            from Match name in TypeNameRegex().Matches(file.Source.Code)
            where folderOf.TryGetValue(name.Value, out var folder) && order.IndexOf(folder) > order.IndexOf(file.Folder)
            select $"{file.Source.Path}:{file.Source.GetLine(name.Index)} uses {name.Value}, which comes after its folder"
        );
    }

    [Fact]
    public void Session_features_read_client_input_only_through_PeekRequest() =>
        Repository.AssertNone(
            from source in Repository.Sources
            where FeaturePathRegex().IsMatch(source.Path)
            from Match use in ClientInputRegex().Matches(source.Code)
            select $"{source.Path}:{source.GetLine(use.Index)}: use ClientSession.PeekRequest"
        );

    [GeneratedRegex(
        @"^internal (?:\w+ )*?(?:class|struct|enum|interface|record(?: struct)?) (\w+)",
        RegexOptions.Multiline
    )]
    private static partial Regex DeclarationRegex();

    /// <summary>A name that is neither a member access nor a property in a pattern.</summary>
    [GeneratedRegex(@"(?<![\w.])[A-Z]\w+\b(?!:)")]
    private static partial Regex TypeNameRegex();

    [GeneratedRegex("/Session/(State|Prepared|Retry|ReadRouting|Notifications|Limits|Timing)/|/BackendPidRewriter")]
    private static partial Regex FeaturePathRegex();

    [GeneratedRegex(@"(session\.Connection|client)\.(Input|Consume|PrependInput)\b")]
    private static partial Regex ClientInputRegex();

    private static bool IsWithin(string inner, string outer) =>
        (inner + '.').StartsWith(outer + '.', StringComparison.Ordinal);

    private static IEnumerable<SourceFile> ServerSources() =>
        Repository.Sources.Where(source => source.Path.StartsWith(ServerPath, StringComparison.Ordinal));

    private static string GetLayer(SourceFile source)
    {
        var relativePath = source.Path[ServerPath.Length..];
        var slashIndex = relativePath.IndexOf('/', StringComparison.Ordinal);
        return slashIndex < 0 ? "" : relativePath[..slashIndex];
    }

    private static IEnumerable<string> FindViolations(SourceFile source)
    {
        // A file outside of all layers stands before them, and may use none.
        string[] laterLayers = [.. ArchitectureMap.Layers.SkipWhile(layer => layer != GetLayer(source)).Skip(1)];
        var forbiddenLayers = ArchitectureMap.Layers.Contains(GetLayer(source))
            ? laterLayers
            : [.. ArchitectureMap.Layers];
        return from Match use in LayerReferenceRegex().Matches(source.Code)
            where forbiddenLayers.Contains(use.Groups[1].Value)
            select $"{source.Path}:{source.GetLine(use.Index)} uses {use.Groups[1].Value}, which comes after its layer";
    }

    [GeneratedRegex(@"\bDcp\.Server\.(\w+)")]
    private static partial Regex LayerReferenceRegex();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex NamespaceRegex();
}
