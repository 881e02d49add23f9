using System.Reflection;
using System.Text.RegularExpressions;

namespace Dcp.Tests.Conventions;

/// <summary>
/// src/Dcp/hot-methods.txt names methods as the native compiler does. The compiler silently ignores unknown names, so a
/// release must not have any. Between releases, a rename only makes dcp a little slower.
/// </summary>
[Trait("Category", "Release")]
public sealed partial class HotMethodsTests
{
    private const BindingFlags DeclaredMembers =
        BindingFlags.DeclaredOnly
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Instance
        | BindingFlags.Static;

    [Fact]
    public void Every_listed_hot_method_exists()
    {
        // A sample can fall into any of dcp's assemblies, also those without a profile.
        var methods = (
            from file in Directory.GetFiles(AppContext.BaseDirectory, "Dcp.*.dll")
            let assembly = Assembly.Load(Path.GetFileNameWithoutExtension(file))
            from type in assembly.GetTypes()
            from method in type.GetMembers(DeclaredMembers).OfType<MethodBase>()
            select Normalize($"{assembly.GetName().Name}.{type.FullName}__{method.Name}")
        ).ToHashSet();

        Repository.AssertNone(
            from name in File.ReadLines(Repository.GetPath("src/Dcp/hot-methods.txt"))
            where name.StartsWith("Dcp_", StringComparison.Ordinal)
            where !methods.Contains(Normalize(TypeArgumentsRegex().Replace(name, "")))
            select $"{name}: there is no such method; run bench/refresh-profiles"
        );
    }

    /// <summary>Removes the numbers that the compiler appends to generated members and overloads.</summary>
    private static string Normalize(string name) => NumberRegex().Replace(PunctuationRegex().Replace(name, "_"), "");

    [GeneratedRegex("<.*>")]
    private static partial Regex TypeArgumentsRegex();

    [GeneratedRegex("[^A-Za-z0-9_]")]
    private static partial Regex PunctuationRegex();

    [GeneratedRegex("_+[0-9]+(?=_|$)")]
    private static partial Regex NumberRegex();
}
