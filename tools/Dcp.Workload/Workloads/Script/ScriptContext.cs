namespace Dcp.Workload.Workloads.Script;

/// <summary>The variables and random number generator of one client.</summary>
internal sealed class ScriptContext(Random random, IEnumerable<KeyValuePair<string, ScriptValue>>? variables = null)
{
    private readonly Dictionary<string, ScriptValue> _variables = new(variables ?? []);

    /// <summary>The replaced values since <see cref="KeepChanges"/>; null for a variable that was not set.</summary>
    private readonly Stack<(string Name, ScriptValue? Value)> _undoLog = [];

    public Random Random => random;

    /// <summary>True while a transaction that the script began is open.</summary>
    public bool IsInTransaction { get; set; }

    /// <summary>The line of the current command.</summary>
    public int Line { get; set; }

    public bool IsSet(string name) => _variables.ContainsKey(name);

    public void Set(string name, ScriptValue value)
    {
        _undoLog.Push((name, _variables.TryGetValue(name, out var oldValue) ? oldValue : null));
        _variables[name] = value;
    }

    public void KeepChanges() => _undoLog.Clear();

    public void UndoChanges()
    {
        while (_undoLog.TryPop(out var entry))
        {
            if (entry.Value is { } value)
                _variables[entry.Name] = value;
            else
                _variables.Remove(entry.Name);
        }
    }

    /// <exception cref="ScriptException">The variable is not set.</exception>
    public ScriptValue Get(string name) =>
        _variables.TryGetValue(name, out var value)
            ? value
            : throw new ScriptException(
                $"variable :{name} is not set; available: "
                    + $"{string.Join(", ", _variables.Keys.Order().Select(v => ":" + v))}"
            );
}
