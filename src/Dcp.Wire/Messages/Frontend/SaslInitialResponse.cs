namespace Dcp.Wire;

/// <summary>SASLInitialResponse: the chosen mechanism and its first message.</summary>
public readonly ref struct SaslInitialResponse
{
    public ReadOnlySpan<byte> Mechanism { get; private init; }

    /// <summary>Null if the client sends no first message with this mechanism.</summary>
    public WireValue Data { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out SaslInitialResponse message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var mechanism) || !reader.TryReadValue(out var data) || !reader.AtEnd)
            return false;
        message = new() { Mechanism = mechanism, Data = data };
        return true;
    }
}
