using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Dcp.Tests.Conventions;

/// <summary>The types and functions of all sources, as the compiler reads them, with their sizes in lines.</summary>
internal static class Declarations
{
    private static readonly Declaration[] s_declarations =
    [
        .. Repository.Sources.AsParallel().AsOrdered().SelectMany(source => Parse(source.Path, source.Text)),
    ];

    private enum Kind
    {
        Type,
        Function,
    }

    /// <summary>Line counts by full type name. A type counts with all its parts and with the types inside.</summary>
    public static IReadOnlyDictionary<string, int> TypeLineCounts { get; } =
        GroupByName(Kind.Type).ToDictionary(type => type.Key, type => type.Sum(part => part.Lines));

    /// <summary>Line counts by full function name. Among overloads, the longest counts.</summary>
    public static IReadOnlyDictionary<string, int> FunctionLineCounts { get; } =
        GroupByName(Kind.Function).ToDictionary(function => function.Key, function => function.Max(item => item.Lines));

    /// <summary>The types of each file, without those inside of others, by the file's path.</summary>
    public static ILookup<string, string> TypesByFile { get; } =
        s_declarations.Where(item => item.IsTopLevelType).ToLookup(item => item.Path, item => item.Name.Split('.')[^1]);

    private static IEnumerable<IGrouping<string, Declaration>> GroupByName(Kind kind) =>
        s_declarations.Where(item => item.Kind == kind).GroupBy(item => item.Name);

    private static IEnumerable<Declaration> Parse(string path, string text) =>
        from node in CSharpSyntaxTree.ParseText(text).GetRoot().DescendantNodes(MayContainDeclarations)
        let kind = GetKind(node)
        where kind is not null
        let span = node.SyntaxTree.GetLineSpan(node.Span)
        select new Declaration(
            path,
            string.Join('.', node.AncestorsAndSelf().Reverse().Select(GetName).OfType<string>()),
            kind.Value,
            1 + span.EndLinePosition.Line - span.StartLinePosition.Line,
            kind == Kind.Type && node.Parent is not BaseTypeDeclarationSyntax
        );

    /// <summary>Bodies are most of a source, and declare nothing that counts here.</summary>
    private static bool MayContainDeclarations(SyntaxNode node) =>
        node
            is CompilationUnitSyntax
                or BaseNamespaceDeclarationSyntax
                or BaseTypeDeclarationSyntax
                or BasePropertyDeclarationSyntax
                or AccessorListSyntax;

    private static Kind? GetKind(SyntaxNode node) =>
        node switch
        {
            BaseTypeDeclarationSyntax or DelegateDeclarationSyntax => Kind.Type,
            BaseMethodDeclarationSyntax or AccessorDeclarationSyntax => Kind.Function,
            PropertyDeclarationSyntax { ExpressionBody: not null } => Kind.Function,
            _ => null,
        };

    private static string? GetName(SyntaxNode node) =>
        node switch
        {
            BaseNamespaceDeclarationSyntax ns => ns.Name.ToString(),
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text,
            MethodDeclarationSyntax method => method.Identifier.Text,
            PropertyDeclarationSyntax property => property.Identifier.Text,
            ConstructorDeclarationSyntax => "new",
            _ => null,
        };

    private sealed record Declaration(string Path, string Name, Kind Kind, int Lines, bool IsTopLevelType);
}
