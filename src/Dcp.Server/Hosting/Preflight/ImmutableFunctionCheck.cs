using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Names the IMMUTABLE functions that read a setting or the role. They cost a pool its plans.</summary>
internal static class ImmutableFunctionCheck
{
    private const int MaxNames = 10;

    internal static void Check(DatabaseConfig entry, SchemaGraph catalog, ProblemList problems)
    {
        var names = catalog.MislabeledFunctions;
        foreach (var name in names.Take(MaxNames))
            problems.Warning(
                entry.At,
                $"database \"{entry.Name}\": function \"{Printable.Sanitize(name)}\" is IMMUTABLE but may read a "
                    + "setting or the role, so dcp discards cached plans after its use: declare it STABLE"
            );

        if (names.Count > MaxNames)
            problems.Note(entry.At, $"database \"{entry.Name}\" has {names.Count} such functions");
    }
}
