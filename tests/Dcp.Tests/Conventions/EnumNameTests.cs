using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Dcp.Server.Config.Secrets;
using Dcp.Server.Pools;

namespace Dcp.Tests.Conventions;

/// <summary>Users see labels from explicit tables, so that renaming an enum member changes no output.</summary>
public sealed class EnumNameTests
{
    private static readonly string[] s_formatters =
    [
        "ToString",
        "AppendFormatted",
        "Join",
        "Concat",
        "GetName",
        "GetNames",
        "Parse",
        "TryParse",
        "Define",
    ];

    /// <summary>Types whose texts are for developers, or are only compared in memory.</summary>
    private static readonly Type[] s_exemptTypes = [typeof(Secret), typeof(PooledServer), typeof(ServerTls)];

    [Fact]
    public void The_name_of_an_enum_member_never_becomes_text() =>
        Repository.AssertNone(
            from file in Directory.GetFiles(AppContext.BaseDirectory, "?cp*.dll")
            let assembly = Assembly.LoadFrom(file)
            where assembly != typeof(EnumNameTests).Assembly
            from type in assembly.GetTypes().Except(s_exemptTypes)
            from method in CallGraph.MethodsOf(type)
            where !method.IsDefined(typeof(CompilerGeneratedAttribute)) || method.Name != "PrintMembers"
            from formatted in FormattedTypes(method).Select(used => Nullable.GetUnderlyingType(used) ?? used).Distinct()
            where formatted.IsEnum && formatted.FullName!.StartsWith("Dcp", StringComparison.Ordinal)
            select $"{type.FullName}.{method.Name} formats {formatted.Name}: give the enum a table of labels"
        );

    private static IEnumerable<Type> FormattedTypes(MethodBase method)
    {
        Type[] receiver = [];
        foreach (var (code, member) in CallGraph.OperandsOf(method))
        {
            Type[] types = member switch
            {
                Type boxed when code == OpCodes.Box => [boxed],
                MethodInfo called when s_formatters.Contains(called.Name) =>
                [
                    .. receiver,
                    .. called.GetGenericArguments(),
                    called.DeclaringType!,
                ],
                _ => [],
            };
            receiver = code == OpCodes.Constrained ? [(Type)member] : [];
            foreach (var type in types)
                yield return type;
        }
    }
}
