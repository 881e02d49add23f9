using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// Keeps statements out of the responses of a server without users, which every account on the host can read. Any
/// thread.
/// </summary>
internal sealed class SqlVisibility(IPoolerControl control, bool needsLogin)
{
    private const string StatementKey = "statement";

    private const string Notice =
        "SQL text is hidden, because [web] has no user or token. Add one, "
        + $"or set insecure = {WebConfig.NoAuth} if a proxy asks for a password.";

    internal bool IsHidden =>
        !needsLogin && control.Host.Registry.Config.Web?.InsecureOptions.Contains(WebConfig.NoAuth) != true;

    /// <summary>The current problems.</summary>
    internal IReadOnlyList<Problem> ReadProblems()
    {
        var problems = control.Host.Log.Problems.Current;
        return IsHidden ? [.. problems.Select(problem => problem.WithoutSql())] : problems;
    }

    /// <summary>A hidden statement is null.</summary>
    internal Table<TRow> Filter<TRow>(Table<TRow> table) =>
        IsHidden
            ? [.. table.Select(column => column.JsonKey == StatementKey ? column with { GetText = _ => null } : column)]
            : table;

    /// <summary>Says how to get the text; null if it is not hidden.</summary>
    internal void WriteNotice(Utf8JsonWriter json) => json.WriteString("sqlHidden", IsHidden ? Notice : null);
}
