namespace Dcp.Server.Config.Schema;

/// <summary>A kind of value: reads it from text, prints it, and describes the allowed texts. Stateless.</summary>
internal abstract class ValueKind<T>
{
    /// <summary>Description of the allowed texts, for messages and the documentation: <c>0 to 65535</c>.</summary>
    public abstract string AllowedValues { get; }

    public FileRole FileRole { get; init; }

    /// <summary>Reads a value. False if the text is not allowed. Never throws.</summary>
    public abstract bool TryParse(string text, out T value);

    /// <summary>The text that SHOW CONFIG prints; null for "not set".</summary>
    public virtual string? Format(T value) => value?.ToString();
}
