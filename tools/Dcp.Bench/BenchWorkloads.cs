namespace Dcp.Bench;

/// <summary>The workloads that <c>dcp bench</c> can run.</summary>
internal static class BenchWorkloads
{
    internal const string Select = "select";

    /// <summary>Logins only, with no transactions (<see cref="LoginClients"/>).</summary>
    internal const string Login = "login";

    /// <summary>Expands to every <see cref="Habit"/>.</summary>
    internal const string AllHabits = "habits";

    /// <summary>A pgbench script, and the SQL that prepares the database for it.</summary>
    private sealed record Script(string Sql, string? SetupSql = null);

    private static readonly Dictionary<string, Script> s_scripts = new()
    {
        // Measures forwarding of bytes rather than of messages.
        ["rows"] = new("select repeat('x', 1000) from generate_series(1, 10000);\n"),
        // Session settings, and the reset that frameworks send before they reuse a connection.
        ["set"] = new("set work_mem = '5MB';\nreset work_mem;\n"),
        ["discard"] = new("discard all;\n"),
        // Changes a setting inside a function, where the statement's text does not reveal it.
        ["function"] = new(
            "select bench_tenant(:client_id);\n",
            """
            create or replace function bench_tenant(id int) returns text language sql
            as $$ select pg_catalog.set_config('bench.tenant', id::text, false) $$
            """
        ),
    };

    internal static readonly string[] Names = [Select, .. s_scripts.Keys, Login, AllHabits, .. HabitNames];

    private static IEnumerable<string> HabitNames => Habit.All.Select(habit => habit.Name);

    /// <summary>Expands entries of <see cref="Names"/> to a list of distinct workloads.</summary>
    internal static string[] Expand(IEnumerable<string> names) =>
        [.. names.SelectMany(name => name == AllHabits ? HabitNames : [name]).Distinct()];

    /// <summary>
    /// Returns the protocol modes of a workload. An application habit has a fixed one. Other workloads run in the modes
    /// that the user chose.
    /// </summary>
    internal static IReadOnlyList<string> GetModes(string workload, IReadOnlyList<string> chosenModes) =>
        Habit.Find(workload) is { } habit ? [habit.Mode] : chosenModes;

    /// <summary>SQL to run once before the workload, if any.</summary>
    internal static string? GetSetupSql(string workload) =>
        Habit.Find(workload)?.SetupSql ?? s_scripts.GetValueOrDefault(workload)?.SetupSql;

    /// <summary>Writes the workload's script, if it has one, and returns the arguments for pgbench.</summary>
    internal static async Task<IReadOnlyList<string>> CreateArgumentsAsync(
        string workload,
        int scale,
        string directory,
        CancellationToken cancellation
    )
    {
        if (workload == Select)
            return ["-S"];
        var path = Path.Combine(directory, $"{workload}.sql");
        await File.WriteAllTextAsync(path, Habit.Find(workload)?.Script ?? s_scripts[workload].Sql, cancellation);
        return ["-f", path, .. Habit.GetVariables(scale)];
    }
}
