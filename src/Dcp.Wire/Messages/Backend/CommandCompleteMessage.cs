namespace Dcp.Wire;

/// <summary>CommandComplete: the command's tag (<c>INSERT 0 1</c>).</summary>
public readonly ref struct CommandCompleteMessage
{
    public ReadOnlySpan<byte> Tag { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out CommandCompleteMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var tag) || !reader.AtEnd)
            return false;
        message = new() { Tag = tag };
        return true;
    }
}
