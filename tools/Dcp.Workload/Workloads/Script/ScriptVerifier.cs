using Dcp.Terminal;
using Npgsql;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Checks data with the queries of a file. Each query returns the rows that violate a rule. The comment above the query
/// describes the rule.
/// </summary>
internal sealed class ScriptVerifier(string path, NpgsqlConnection connection)
{
    public Task<IReadOnlyList<WorkloadCheck>> RunAsync(CancellationToken cancellation)
    {
        var lines = TextFile.Read(path).Split('\n');
        ScriptCommand.Sql[] queries =
        [
            .. ScriptFile
                .Read(path)
                .Commands.Select(command =>
                    command is ScriptCommand.Sql { Variables.Length: 0, Boundary: TransactionBoundary.None } sql
                        ? sql
                        : throw new BadInputException(
                            $"{path}:{command.Line}: only queries without variables are allowed here; "
                                + "each must select the rows that violate a rule"
                        )
                ),
        ];
        return VerificationQueries.RunAsync(
            connection,
            async checks =>
            {
                foreach (var query in queries)
                    checks.Add(await CheckAsync(query, GetInvariant(query, lines), cancellation));
            },
            cancellation
        );
    }

    private async Task<WorkloadCheck> CheckAsync(
        ScriptCommand.Sql query,
        string invariant,
        CancellationToken cancellation
    )
    {
        long violationCount = 0;
        List<string> examples = [];
        await using var command = query.Statement.CreateCommand(connection);
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        while (await reader.ReadAsync(cancellation))
        {
            violationCount++;
            if (examples.Count < VerificationQueries.MaxExamples)
                examples.Add(
                    string.Join(", ", Enumerable.Range(0, reader.FieldCount).Select(column => ReadText(reader, column)))
                );
        }

        return new WorkloadCheck(invariant, violationCount, violationCount, examples);
    }

    private static string ReadText(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? "NULL" : reader.GetString(column);

    private static string GetInvariant(ScriptCommand.Sql query, string[] lines)
    {
        var previousLine = query.Line >= 2 ? lines[query.Line - 2].Trim() : "";
        return previousLine.StartsWith("--", StringComparison.Ordinal)
            ? previousLine.TrimStart('-').Trim()
            : $"the query on line {query.Line} returns no rows";
    }
}
