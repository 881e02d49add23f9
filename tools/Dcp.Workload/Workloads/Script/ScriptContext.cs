namespace Dcp.Workload.Workloads.Script;

/// <summary>The variables and random number generator of one client.</summary>
internal sealed class ScriptContext(Random random, IEnumerable<KeyValuePair<string, ScriptValue>>? variables = null)
{
    private Dictionary<string, ScriptValue> _variables = new(variables ?? []);

    public Random Random => random;

    /// <summary>True while a transaction that the script began is open.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>The line of the current command.</summary>
    public int Line { get; set; }

    public bool IsSet(string name) => _variables.ContainsKey(name);

    public void Set(string name, ScriptValue value) => _variables[name] = value;

    /// <summary>Returns a copy whose variables can be changed independently.</summary>
    public ScriptContext Copy() => new(random, _variables);

    public void Restore(ScriptContext copy) => _variables = new(copy._variables);

    /// <exception cref="ScriptException">The variable is not set.</exception>
    public ScriptValue Get(string name) =>
        _variables.TryGetValue(name, out var value)
            ? value
            : throw new ScriptException(
                $"variable :{name} is not set; available: "
                    + $"{string.Join(", ", _variables.Keys.Order().Select(v => ":" + v))}"
            );
}
