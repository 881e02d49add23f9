using Dcp.Wire;

namespace Dcp.Tests.Wire.Messages;

/// <summary>
/// Parse: the statement's name, the SQL, and the parameter types that the client has set (0 for others).
/// </summary>
internal readonly ref struct ParseMessage
{
    private ParseMessage(
        ReadOnlySpan<byte> statement,
        ReadOnlySpan<byte> sql,
        OidList parameterTypes,
        ReadOnlySpan<byte> afterName
    )
    {
        Statement = statement;
        Sql = sql;
        ParameterTypes = parameterTypes;
        AfterName = afterName;
    }

    /// <summary>Empty for the unnamed statement.</summary>
    public ReadOnlySpan<byte> Statement { get; }

    public ReadOnlySpan<byte> Sql { get; }

    public OidList ParameterTypes { get; }

    /// <summary>
    /// The part of the body after the name, as on the wire. It identifies a statement, whatever its name.
    /// </summary>
    public ReadOnlySpan<byte> AfterName { get; }

    public static bool TryParse(ReadOnlySpan<byte> body, out ParseMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadCString(out var statement))
            return false;
        var afterName = reader.Rest;
        if (!reader.TryReadCString(out var sql) || !reader.TryReadCount(out var count))
            return false;
        if (!reader.TryReadBytes(count * 4, out var types) || !reader.AtEnd)
            return false;
        message = new(statement, sql, new OidList(types), afterName);
        return true;
    }
}
