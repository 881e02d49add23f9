namespace Dcp.Server.Config.Schema;

/// <summary>A file with a key, which is read at once. Only the file's name is shown.</summary>
internal sealed class KeyFileKind : ValueKind<SigningKey?>
{
    public KeyFileKind() => FileRole = FileRole.Shared;

    public override string AllowedValues => "a readable file containing 64 to 128 hexadecimal digits";

    public override bool TryParse(string text, out SigningKey? value)
    {
        value = text.Length == 0 ? null : SigningKey.Read(text);
        return text.Length == 0 || value is not null;
    }

    public override string? Format(SigningKey? value) => value?.File;
}
