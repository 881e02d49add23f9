using System.Text;

namespace Dcp.Wire;

/// <summary>
/// NegotiateProtocolVersion: the server only supports an older minor version, or does not know some options.
/// </summary>
public sealed record NegotiateProtocolVersionMessage(int RawVersion, IReadOnlyList<string> UnknownOptions)
{
    /// <summary>The version to use. Servers write either the whole code or only the minor number.</summary>
    public int Version => RawVersion is >= 0 and <= 0xFFFF ? StartupCode.Protocol30 | RawVersion : RawVersion;

    public static bool TryParse(ReadOnlySpan<byte> body, out NegotiateProtocolVersionMessage? message)
    {
        message = null;
        WireReader reader = new(body);
        if (!reader.TryReadInt32(out var version) || !reader.TryReadInt32(out var count) || count < 0)
            return false;
        // Each option has at least one byte, so the count cannot be larger than the rest.
        if (count > reader.Rest.Length)
            return false;
        List<string> options = [];
        for (var i = 0; i < count; i++)
        {
            if (!reader.TryReadCString(out var option))
                return false;
            options.Add(Encoding.UTF8.GetString(option));
        }
        if (!reader.AtEnd)
            return false;
        message = new(version, options);
        return true;
    }
}
