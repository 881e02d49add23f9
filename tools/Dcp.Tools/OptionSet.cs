using System.CommandLine;

namespace Dcp.Tools;

/// <summary>A command's options, each declared once with the value that it sets.</summary>
internal class OptionSet<T>
{
    private readonly List<Option> _options = [];
    private readonly List<Func<T, ParseResult, T>> _appliers = [];

    /// <param name="apply">Called if the option has a value.</param>
    internal Option Add<TValue>(Option<TValue> option, Func<T, TValue, T> apply)
    {
        _options.Add(option);
        _appliers.Add((values, parsed) => parsed.GetValue(option) is { } value ? apply(values, value) : values);
        return option;
    }

    internal void AddFlag(string name, string description, Func<T, T> apply) =>
        Add(new Option<bool>(name) { Description = description }, (values, value) => value ? apply(values) : values);

    internal void AddTo(Command command)
    {
        foreach (var option in _options)
            command.Options.Add(option);
    }

    /// <summary>Applies the command line's options to the given values.</summary>
    internal T Read(ParseResult parsed, T values) =>
        _appliers.Aggregate(values, (current, applyOption) => applyOption(current, parsed));
}
