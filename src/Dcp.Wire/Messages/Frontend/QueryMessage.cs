namespace Dcp.Wire;

/// <summary>Query: a text with SQL, in the client's encoding.</summary>
public readonly ref struct QueryMessage
{
    public ReadOnlySpan<byte> Sql { get; private init; }

    public static bool TryParse(ReadOnlySpan<byte> body, out QueryMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var sql) || !reader.AtEnd)
            return false;
        message = new() { Sql = sql };
        return true;
    }
}
