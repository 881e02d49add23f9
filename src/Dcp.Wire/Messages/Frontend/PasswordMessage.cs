namespace Dcp.Wire;

/// <summary>PasswordMessage: clear text, or the response to md5.</summary>
public readonly ref struct PasswordMessage
{
    public ReadOnlySpan<byte> Password { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out PasswordMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var password) || !reader.AtEnd)
            return false;
        message = new() { Password = password };
        return true;
    }
}
