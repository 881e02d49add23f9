namespace Dcp.Wire;

/// <summary>BackendKeyData: the key that a cancel request must contain.</summary>
public readonly ref struct BackendKeyDataMessage
{
    public int ProcessId { get; private init; }

    /// <summary>4 bytes in protocol 3.0, 4 to 256 in 3.2.</summary>
    public ReadOnlySpan<byte> Key { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out BackendKeyDataMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadInt32(out var processId))
            return false;
        if (reader.Rest.Length is < BackendMessages.MinKeyLength or > BackendMessages.MaxKeyLength)
            return false;
        message = new() { ProcessId = processId, Key = reader.Rest };
        return true;
    }
}
