namespace Dcp.Workload.Workloads.Script;

/// <summary>The variables and random number generator for one cycle of one client.</summary>
internal sealed class ScriptContext(Random random)
{
    private Dictionary<string, ScriptValue> _variables = [];

    public Random Random => random;

    /// <summary>True while a transaction that the script began is open.</summary>
    public bool IsInTransaction { get; set; }

    public void Set(string name, ScriptValue value) => _variables[name] = value;

    /// <summary>Returns a copy whose variables can be changed independently.</summary>
    public ScriptContext Copy() => new(random) { _variables = new Dictionary<string, ScriptValue>(_variables) };

    /// <summary>Adopts the variables of a copy that ran successfully.</summary>
    public void AdoptVariables(ScriptContext copy) => _variables = copy._variables;

    /// <exception cref="ScriptException">The variable is not set.</exception>
    public ScriptValue Get(string name) =>
        _variables.TryGetValue(name, out var value)
            ? value
            : throw new ScriptException(
                $"variable :{name} is not set; available: "
                    + $"{string.Join(", ", _variables.Keys.Order().Select(v => ":" + v))}"
            );
}
