using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

/// <summary>Execute: portal and row limit.</summary>
internal readonly ref struct ExecuteMessage
{
    private ExecuteMessage(ReadOnlySpan<byte> portal, int maxRows)
    {
        Portal = portal;
        MaxRows = maxRows;
    }

    public ReadOnlySpan<byte> Portal { get; }

    /// <summary>0 or less for no limit, as in PostgreSQL.</summary>
    public int MaxRows { get; }

    public static bool TryParse(ReadOnlySpan<byte> body, out ExecuteMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var portal) || !reader.TryReadInt32(out var maxRows) || !reader.AtEnd)
            return false;
        message = new(portal, maxRows);
        return true;
    }
}
