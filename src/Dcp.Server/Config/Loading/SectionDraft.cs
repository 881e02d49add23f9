using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>The settings of a section while it is read.</summary>
/// <param name="title">The section's name in messages.</param>
/// <param name="model">The section with its defaults.</param>
/// <param name="allowedNames">All names that the section may have, for messages.</param>
/// <param name="repeatableKey">The key that may come several times; null for none.</param>
internal sealed class SectionDraft<TModel>(
    string title,
    TModel model,
    IReadOnlyList<Key<TModel>> keys,
    IEnumerable<string> allowedNames,
    ProblemList problems,
    string? repeatableKey = null
)
    where TModel : class
{
    private readonly Dictionary<string, Position> _positions = new(StringComparer.Ordinal);

    internal TModel Model { get; private set; } = model;

    /// <summary>The key was written. If its value is invalid, that has been reported.</summary>
    internal bool Has(string key) => _positions.ContainsKey(key);

    internal void Apply(string name, IniEntry entry)
    {
        if (keys.FirstOrDefault(known => known.Name == name) is not { } key)
        {
            problems.Error(
                entry.At,
                $"{title}: {NameSuggester.DescribeUnknownWithList("setting", name, allowedNames, containsSecret: false)}"
            );
            return;
        }

        if (key.Apply(Model, entry.Value) is { } newModel)
            Model = newModel;
        else
            problems.Error(entry.At, $"{title}: {key.DescribeInvalidValue(entry.Value)}");
        if (!_positions.TryAdd(key.Name, entry.At) && key.Name != repeatableKey)
            problems.Note(
                entry.At,
                $"{title}: {key.Name} is already set at {_positions[key.Name]}; the last value applies"
            );
    }
}
