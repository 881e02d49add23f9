namespace Dcp.Server.Config.Schema;

/// <summary>A value that <c>-1</c> leaves unset, because PgBouncer uses that number internally for "not set".</summary>
internal sealed class OptionalKind<T>(ValueKind<T> inner) : ValueKind<T?>
    where T : struct
{
    public override string AllowedValues => $"{inner.AllowedValues}, or -1 for the default";

    public override bool TryParse(string text, out T? value)
    {
        value = null;
        if (text == "-1")
            return true;
        var isValid = inner.TryParse(text, out var innerValue);
        value = isValid ? innerValue : null;
        return isValid;
    }
}
