namespace Dcp.Workload.Workloads.Script;

/// <summary>State shared by a process's clients: the scripts and their initial variables.</summary>
internal sealed class ScriptRun(
    IReadOnlyList<ScriptChoice> choices,
    IReadOnlyDictionary<string, ScriptValue> variables,
    int seed,
    bool autocommit
) : IWorkloadRun
{
    /// <remarks>Each client has its own random stream, which is reproducible from the seed.</remarks>
    public IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time)
    {
        Dictionary<string, ScriptValue> clientVariables = new(variables)
        {
            [ScriptArguments.ClientId] = new ScriptValue((long)clientNumber),
        };
        return new ScriptClient(
            [.. choices],
            clientVariables,
            autocommit,
            new Random(unchecked((seed * 397) ^ (clientNumber * 7919))),
            time
        );
    }
}
