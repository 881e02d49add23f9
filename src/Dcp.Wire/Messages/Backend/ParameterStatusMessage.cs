namespace Dcp.Wire;

/// <summary>ParameterStatus: the server reports a setting's value.</summary>
public readonly ref struct ParameterStatusMessage
{
    public ReadOnlySpan<byte> Name { get; private init; }

    public ReadOnlySpan<byte> Value { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out ParameterStatusMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var name) || !reader.TryReadCString(out var value) || !reader.AtEnd)
            return false;
        message = new() { Name = name, Value = value };
        return true;
    }
}
