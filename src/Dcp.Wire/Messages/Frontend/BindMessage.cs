namespace Dcp.Wire;

/// <summary>Bind: portal and statement names, parameters, formats.</summary>
public readonly ref struct BindMessage
{
    /// <summary>Empty for the unnamed portal.</summary>
    public ReadOnlySpan<byte> Portal { get; private init; }

    /// <summary>Empty for the unnamed statement.</summary>
    public ReadOnlySpan<byte> Statement { get; private init; }

    /// <summary>The format codes: none if all values are text, one for all values, or one per value.</summary>
    public FormatList ParameterFormats { get; private init; }

    public WireValues Parameters { get; private init; }

    /// <inheritdoc cref="ParameterFormats"/>
    public FormatList ResultFormats { get; private init; }

    /// <summary>The part of the body after both names, as on the wire.</summary>
    public ReadOnlySpan<byte> AfterNames { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out BindMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var portal) || !reader.TryReadCString(out var statement))
            return false;
        var afterNames = reader.Rest;
        if (!reader.TryReadFormats(out var formats) || !reader.TryReadValues(out var values))
            return false;
        if (!reader.TryReadFormats(out var resultFormats) || !reader.AtEnd)
            return false;
        if (formats.Count > 1 && formats.Count != values.Count)
            return false;
        message = new()
        {
            Portal = portal,
            Statement = statement,
            ParameterFormats = formats,
            Parameters = values,
            ResultFormats = resultFormats,
            AfterNames = afterNames,
        };
        return true;
    }
}
