namespace Dcp.Server.Config.Schema;

/// <summary>One of a few words, not case-sensitive; printed as in the list.</summary>
internal sealed class ChoiceKind<T>(params (string Word, T Value)[] choices) : ValueKind<T>
    where T : struct, Enum
{
    public override string AllowedValues => string.Join(", ", choices.Select(c => c.Word));

    public override bool TryParse(string text, out T value)
    {
        // YAML reads an unquoted "off" as a boolean, which Helm and other templates then print as "false".
        if (text.Equals("false", StringComparison.OrdinalIgnoreCase))
            text = "off";
        foreach (var (word, choice) in choices)
        {
            if (!word.Equals(text, StringComparison.OrdinalIgnoreCase))
                continue;
            value = choice;
            return true;
        }
        value = default;
        return false;
    }

    public override string Format(T value)
    {
        foreach (var (word, choice) in choices)
        {
            if (EqualityComparer<T>.Default.Equals(choice, value))
                return word;
        }
        throw new ArgumentOutOfRangeException(nameof(value));
    }
}
