using System.Reflection;
using System.Runtime.Loader;
using Dcp.Server.Sql;
using Dcp.Tests.Conventions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Dcp.Tests.Sql;

/// <summary>
/// Counts the steps of the SQL scanners: each turn of a loop, and each byte that a library's search passes. A counter
/// in dcp itself would slow every query, so this compiles a copy of their sources with one.
/// </summary>
internal static class StepCounter
{
    private const string Driver = """
        global using System;
        global using System.Linq;

        namespace Dcp.Server.Sql;

        public static class Steps
        {
            [ThreadStatic]
            internal static long Count;

            public static long Scan(byte[] sql)
            {
                Count = 0;
                QuickScan.TryAnalyze(sql, LexerRules.Standard, SchemaEffects.Untracked, out _);
                return Count;
            }

            public static long Fingerprint(byte[] sql)
            {
                Count = 0;
                QueryFingerprint.Write(sql, new byte[4 * sql.Length]);
                return Count;
            }

            internal static int IndexOf(int length, int index) => Add(index < 0 ? length : index, index);
            internal static int LastIndexOf(int length, int index) => Add(length - index, index);
            internal static bool Contains(int length, bool result) => Add(length, result);
            internal static ReadOnlySpan<T> Trim<T>(int length, ReadOnlySpan<T> rest) => Add(length - rest.Length, rest);
            internal static Span<T> Trim<T>(int length, Span<T> rest) => Add(length - rest.Length, rest);

            private static T Add<T>(int steps, T result) where T : allows ref struct
            {
                Count += steps;
                return result;
            }
        }
        """;

    private static readonly string[] s_files =
    [
        "QuickScan.cs",
        "StateHintScanner.cs",
        "QueryFingerprint.cs",
        "SqlLexer.cs",
    ];

    private static readonly Lazy<Type> s_steps = new(Compile);

    internal static long CountQuickScan(byte[] sql) => Count("Scan", sql);

    internal static long CountFingerprint(byte[] sql) => Count("Fingerprint", sql);

    private static long Count(string method, byte[] sql) => (long)s_steps.Value.GetMethod(method)!.Invoke(null, [sql])!;

    private static Type Compile()
    {
        var trees =
            from source in Repository.Sources
            where source.Path.StartsWith("src/", StringComparison.Ordinal)
            where s_files.Contains(Path.GetFileName(source.Path))
            let root = new CountingRewriter().Visit(CSharpSyntaxTree.ParseText(source.Text).GetRoot())
            select CSharpSyntaxTree.ParseText(root.ToFullString());
        string[] libraries = ["System.Runtime", "System.Runtime.Intrinsics", "System.Linq", "System.Memory"];
        Assembly[] references =
        [
            typeof(object).Assembly,
            typeof(QuickScan).Assembly,
            .. libraries.Select(Assembly.Load),
        ];
        // This name gives the copy access to dcp's internal types.
        var compilation = CSharpCompilation.Create(
            "Dcp.Tests",
            [.. trees, CSharpSyntaxTree.ParseText(Driver)],
            references.Select(assembly => MetadataReference.CreateFromFile(assembly.Location)),
            new(OutputKind.DynamicallyLinkedLibrary)
        );
        using MemoryStream image = new();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(found => found.WarningLevel == 0)));
        image.Position = 0;
        return new AssemblyLoadContext(nameof(StepCounter)).LoadFromStream(image).GetType("Dcp.Server.Sql.Steps")!;
    }

    private sealed class CountingRewriter : CSharpSyntaxRewriter
    {
        /// <summary>The beginnings of the searches' names. The driver has a method for each.</summary>
        private static readonly string[] s_searches = ["IndexOf", "LastIndexOf", "Contains", "Trim"];

        [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(node))]
        public override SyntaxNode? Visit(SyntaxNode? node)
        {
            var visited = base.Visit(node);
            if (
                node is StatementSyntax
                {
                    Parent: ForStatementSyntax or ForEachStatementSyntax or WhileStatementSyntax or DoStatementSyntax
                }
            )
                return SyntaxFactory.ParseStatement($"{{ Steps.Count++; {visited} }}");
            if (
                node is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax call }
                && s_searches.FirstOrDefault(name => $"{call.Name}".StartsWith(name, StringComparison.Ordinal))
                    is { } search
            )
                return SyntaxFactory.ParseExpression($" Steps.{search}({call.Expression}.Length, {visited}) ");
            return visited;
        }
    }
}
