using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Names the functions that continue after a RESET. It is only a note, because dcp refuses them only for clients that
/// have the setting as a startup parameter.
/// </summary>
internal static class ResettingFunctionCheck
{
    private const int MaxNames = 10;

    internal static void Check(DatabaseConfig entry, PoolerSettings settings, SchemaGraph catalog, ProblemList problems)
    {
        if (settings.PoolMode == PoolMode.Session || settings.SessionStateMode == SessionStateMode.Ignore)
            return;

        foreach (var name in catalog.ResettingFunctions.Take(MaxNames))
            problems.Note(
                entry.At,
                $"database \"{entry.Name}\": function \"{Printable.Sanitize(name)}\" continues after a RESET, so it fails "
                    + "for clients that have that setting as a startup parameter: let it set the former value again"
            );
    }
}
