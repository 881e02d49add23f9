using System.Globalization;
using System.IO.Compression;
using System.Reflection;
using System.Reflection.Emit;

namespace Dcp.Profiling;

/// <summary>
/// Turns the counts that the .NET runtime writes (DOTNET_WritePGOData) into a profile for the native compiler: an
/// assembly with one method for each profiled one, whose instructions are the data. .NET's own tool for such files,
/// dotnet-pgo, is not published.
/// </summary>
internal static class ProfileWriter
{
    /// <summary>A method is hot if one of its branches has run at least this often.</summary>
    private const uint HotThreshold = 2000;

    private const BindingFlags DeclaredMembers =
        BindingFlags.DeclaredOnly
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Instance
        | BindingFlags.Static;

    /// <summary>The assemblies that a transaction passes in the pooler and in the load generator.</summary>
    public static IReadOnlyList<Assembly> Assemblies { get; } =
    [.. new[] { "Dcp.Net", "Dcp.Wire", "Dcp.Server", "Dcp.Workload", "Npgsql", "HdrHistogram" }.Select(Assembly.Load)];

    /// <summary>The methods that can be in a profile. Generic ones cannot.</summary>
    public static IEnumerable<MethodBase> Methods { get; } =
    [
        .. from assembly in Assemblies
        from type in assembly.GetTypes()
        where !type.ContainsGenericParameters
        from method in type.GetMembers(DeclaredMembers).OfType<MethodBase>()
        where !method.ContainsGenericParameters
        select method,
    ];

    public static string GetName(MethodBase method) => $"{method.DeclaringType!.FullName}.{method.Name}";

    private static int Main(string[] arguments)
    {
        if (arguments is not [var countsFile, var profileFile])
        {
            Console.Error.WriteLine("usage: Dcp.Profiling COUNTS PROFILE");
            return 2;
        }

        Write(countsFile, profileFile);
        return 0;
    }

    private static void Write(string countsFile, string profileFile)
    {
        var methodsByName = Methods.ToLookup(GetName);
        AssemblyName name = new("profile");
        PersistedAssemblyBuilder assembly = new(name, typeof(object).Assembly);
        var module = assembly.DefineDynamicModule(name.Name!);
        var indexMethod = DefineMethod(module, "AssemblyDictionary");

        // The file has several runs. The first one counts for the methods that they share.
        var hotMethods = ReadHotMethods(countsFile).DistinctBy(method => (method.Name, method.IlSize));
        foreach (var (index, countedMethod) in hotMethods.Index())
        {
            // The runtime cannot write the token of a constructor.
            if (countedMethod.Find(methodsByName) is not MethodInfo method)
                continue;
            var dataMethod = DefineMethod(module, $"Method{index}");
            countedMethod.Emit(dataMethod.GetILGenerator(), method);
            var indexIl = indexMethod.GetILGenerator();
            indexIl.Emit(OpCodes.Ldstr, $"{method.DeclaringType!.Assembly.GetName().Name};");
            indexIl.Emit(OpCodes.Ldtoken, dataMethod);
            indexIl.Emit(OpCodes.Pop);
        }

        indexMethod.GetILGenerator().Emit(OpCodes.Ret);
        module.CreateGlobalFunctions();
        File.Delete(profileFile);
        using var archive = ZipFile.Open(profileFile, ZipArchiveMode.Create);
        using var entry = archive
            .CreateEntry($"{Path.GetFileName(profileFile)}.dll", CompressionLevel.SmallestSize)
            .Open();
        using MemoryStream content = new();
        assembly.Save(content);
        entry.Write(content.ToArray());
    }

    private static MethodBuilder DefineMethod(ModuleBuilder module, string name) =>
        module.DefineGlobalMethod(name, MethodAttributes.Public | MethodAttributes.Static, typeof(void), []);

    /// <summary>Reads the hot methods from the runtime's file of counts.</summary>
    private static IEnumerable<CountedMethod> ReadHotMethods(string file)
    {
        var lines = File.ReadAllLines(file);
        for (var i = 0; i < lines.Length; i++)
        {
            if (!lines[i].StartsWith("@@@", StringComparison.Ordinal))
                continue;
            var ilSize = Convert.ToInt32(lines[i].Split(' ')[6], 16);
            var name = lines[i + 1]["MethodName: ".Length..];
            List<CountedBranch> branches = [];
            for (i += 3; lines[i].StartsWith("Schema", StringComparison.Ordinal); i++)
            {
                var words = lines[i].Split(' ');
                var (kind, offset, target) = (ParseNumber(words[2]), ParseNumber(words[4]), ParseNumber(words[8]));
                var valueCount = ParseNumber(words[6]);
                if (kind is CountedBranch.BlockKind or CountedBranch.EdgeKind && valueCount == 1)
                    branches.Add(new CountedBranch(kind, offset, target, ParseNumber(lines[i + 1])));
                i += (int)valueCount;
            }

            i--;
            if (branches.Any(branch => branch.Count >= HotThreshold))
                yield return new CountedMethod(name, ilSize, branches);
        }
    }

    private static uint ParseNumber(string text) => uint.Parse(text, CultureInfo.InvariantCulture);
}

/// <summary>The counts of one method.</summary>
/// <param name="IlSize">The length of its instructions in bytes, which tells overloads apart.</param>
internal sealed record CountedMethod(string Name, int IlSize, IReadOnlyList<CountedBranch> Branches)
{
    /// <summary>All parts of a record follow: offset, kind, number of values, target.</summary>
    private const int AllPartsMask = 0xF;

    public MethodBase? Find(ILookup<string, MethodBase> methodsByName)
    {
        MethodBase[] overloads = [.. methodsByName[Name]];
        return overloads.Length == 1
            ? overloads[0]
            : overloads.SingleOrDefault(method => method.GetMethodBody()?.GetILAsByteArray()?.Length == IlSize);
    }

    /// <summary>Writes the counts in the form that the compiler reads.</summary>
    public void Emit(ILGenerator code, MethodInfo method)
    {
        code.Emit(OpCodes.Ldtoken, method);
        code.Emit(OpCodes.Ldstr, "InstrumentationDataStart");
        foreach (var branch in Branches)
        {
            foreach (var part in (uint[])[AllPartsMask, branch.Offset, branch.Kind, 1, branch.Target, branch.Count])
                code.Emit(OpCodes.Ldc_I4, (int)part);
        }

        code.Emit(OpCodes.Ldstr, "InstrumentationDataEnd");
        code.Emit(OpCodes.Pop);
        code.Emit(OpCodes.Ret);
    }
}

/// <summary>The number of times that a branch or a block of instructions has run.</summary>
/// <param name="Kind">The compiler's number for the kind of count.</param>
/// <param name="Offset">The beginning, in bytes from the method's first instruction.</param>
/// <param name="Target">The branch's target.</param>
internal readonly record struct CountedBranch(uint Kind, uint Offset, uint Target, uint Count)
{
    public const uint BlockKind = 0x41;
    public const uint EdgeKind = 0x181;
}
