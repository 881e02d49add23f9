namespace Dcp.SystemTests.Support;

/// <summary>Waits for rows of SHOW PROBLEMS, which are named by their beginning, such as <c>lock|app/</c>.</summary>
internal static class PoolerProblems
{
    /// <summary>The current rows with this beginning; empty if there are none.</summary>
    internal static async Task<string> ReadProblemsAsync(this PoolerProcess pooler, string prefix = "")
    {
        var rows = (await pooler.ConsoleAsync("SHOW PROBLEMS")).EnsureSuccess().Lines;
        return string.Join(
            '\n',
            rows.Where(row => row.StartsWith(prefix, StringComparison.Ordinal) && row.Split('|') is [_, _, _, "", ..])
        );
    }

    internal static Task<string> WaitForProblemAsync(this PoolerProcess pooler, string prefix) =>
        Eventually.MatchAsync(
            () => pooler.ReadProblemsAsync(prefix),
            rows => rows != "",
            () => pooler.Log,
            seconds: 120
        );

    /// <param name="load">Runs before each look, so that the problem cannot end for lack of work.</param>
    internal static Task WaitForEndOfProblemAsync(this PoolerProcess pooler, string prefix, Func<Task>? load = null) =>
        Eventually.MatchAsync(
            async () =>
            {
                await (load?.Invoke() ?? Task.CompletedTask);
                return await pooler.ReadProblemsAsync(prefix);
            },
            rows => rows == "",
            () => pooler.Log,
            seconds: 120
        );
}
