namespace Dcp.Workload.Workloads.Script;

/// <summary>Tracks which variables the scripts have set, as far as static analysis can tell.</summary>
internal sealed class AssignedVariables
{
    private readonly HashSet<string> _names = [];

    // The names that \gset or \aset sets are only known at run time.
    private readonly List<string> _prefixes = [];

    public bool Contains(string name) =>
        _names.Contains(name) || _prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    public void Add(ScriptCommand command)
    {
        if (command is ScriptCommand.Set assignment)
            _names.Add(assignment.Name);
        else if (command is ScriptCommand.Sql { VariablePrefix: string prefix })
            _prefixes.Add(prefix);
    }
}
