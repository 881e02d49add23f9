using System.Text.Json.Serialization;

namespace Dcp.Workload.Results;

/// <summary>The database's statistics for one statement during a run, summed across sessions.</summary>
/// <param name="Text">The normalized statement, truncated to a readable length.</param>
/// <param name="TotalMs">Execution time, including lock waits but not the round trip to the client.</param>
/// <param name="Rows">Rows returned or changed.</param>
/// <param name="ContentionMs">
/// Total lock wait; null if unknown. CockroachDB measures it. On PostgreSQL it is estimated from one sample per second.
/// </param>
public sealed record StatementActivity(string Text, long Calls, double TotalMs, long Rows, double? ContentionMs = null)
{
    [JsonIgnore]
    public double MeanMs => Calls > 0 ? TotalMs / Calls : 0;

    internal bool IsWrite => Text.Split(' ')[0].ToUpperInvariant() is "INSERT" or "UPDATE" or "DELETE";
}
