using System.Globalization;
using System.Text.Json;
using Dcp.Terminal;

namespace Dcp.Workload.Workloads;

/// <summary>The arguments of one run: the user's checked values, and the defaults. Immutable.</summary>
internal sealed class WorkloadArguments
{
    private readonly IReadOnlyList<WorkloadArgument> _known;
    private readonly Dictionary<string, string> _values;

    private WorkloadArguments(IReadOnlyList<WorkloadArgument> known, Dictionary<string, string> values)
    {
        _known = known;
        _values = values;
    }

    /// <summary>Checks the user's arguments against the known ones.</summary>
    /// <exception cref="WorkloadInputException">An argument that is not known, or a value that is not
    /// allowed.</exception>
    public static WorkloadArguments Check(
        IReadOnlyList<WorkloadArgument> known,
        IReadOnlyDictionary<string, string> given
    )
    {
        Dictionary<string, string> values = [];
        foreach (var (name, text) in given)
        {
            var argument = known.FirstOrDefault(a => a.Name == name)
                ?? throw new WorkloadInputException(
                    $"argument '{name}' is not known; these are: {string.Join(", ", known.Select(a => a.Name))}"
                );
            values[name] = argument.Read(text);
        }

        foreach (var argument in known)
        {
            if (!values.ContainsKey(argument.Name))
                values[argument.Name] = argument.Default
                    ?? throw new WorkloadInputException(
                        $"argument {argument.Name} has to be given: {argument.Meaning}"
                    );
        }

        return new WorkloadArguments(known, values);
    }

    /// <summary>Reads arguments from a JSON object of numbers, booleans and strings. Does not check them.</summary>
    /// <exception cref="WorkloadInputException">Not such an object.</exception>
    public static IReadOnlyDictionary<string, string> ReadJson(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw new WorkloadInputException("arguments have to be a JSON object, for instance {\"delay\": 100}");
            Dictionary<string, string> given = [];
            foreach (var property in document.RootElement.EnumerateObject())
            {
                var isScalar =
                    property.Value.ValueKind
                    is JsonValueKind.Number
                        or JsonValueKind.String
                        or JsonValueKind.True
                        or JsonValueKind.False;
                if (!isScalar)
                    throw new WorkloadInputException(
                        $"argument {property.Name}: {property.Value.GetRawText()} is not a number, text or boolean"
                    );
                if (!given.TryAdd(property.Name, property.Value.ToString()))
                    throw new WorkloadInputException($"argument {property.Name} is given twice");
            }

            return given;
        }
        catch (JsonException e)
        {
            throw new WorkloadInputException($"arguments are not JSON: {e.Message}", e);
        }
    }

    /// <summary>The flag exists and is set.</summary>
    public bool Has(string flag) => _values.TryGetValue(flag, out var value) && value == "true";

    public int Int(string name) => int.Parse(_values[name], CultureInfo.InvariantCulture);

    public long Long(string name) => long.Parse(_values[name], CultureInfo.InvariantCulture);

    public string Text(string name) => _values[name];

    /// <summary>Every argument, in the workload's order, as text.</summary>
    public IReadOnlyDictionary<string, string> ToDictionary() => _known.ToDictionary(a => a.Name, a => _values[a.Name]);
}
