using Dcp.Wire;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Recognizes and changes server errors about prepared statements. Bodies of ErrorResponse, as on the wire.
/// </summary>
internal static class StatementErrors
{
    /// <summary>
    /// PostgreSQL's error for a statement whose result has changed since it was prepared. Drivers then prepare it
    /// again.
    /// </summary>
    internal static ErrorFields ResultTypeChanged { get; } =
        new([
            .. ErrorFields.Error(SqlState.FeatureNotSupported, "cached plan must not change result type").Fields,
            // pgjdbc and asyncpg recognize the error by this field, because the text may be translated.
            new(ErrorFieldCode.Routine, "RevalidateCachedQuery"),
        ]);

    /// <summary>Replaces the server's name for a statement, where it is in quotes, with the client's.</summary>
    internal static byte[] ReplaceStatementName(
        ReadOnlySpan<byte> body,
        ReadOnlySpan<byte> serverName,
        ReadOnlySpan<byte> clientName
    )
    {
        List<byte> renamed = new(body.Length + clientName.Length);
        ReadOnlySpan<byte> quotedName = [(byte)'"', .. serverName, (byte)'"'];
        while (body.IndexOf(quotedName) is >= 0 and var index)
        {
            renamed.AddRange(body[..(index + 1)]);
            renamed.AddRange(clientName);
            renamed.Add((byte)'"');
            body = body[(index + quotedName.Length)..];
        }

        renamed.AddRange(body);
        return [.. renamed];
    }

    /// <summary>
    /// The error is "cached plan must not change result type": the schema has changed since the statement was prepared.
    /// </summary>
    internal static bool IsStalePlan(ReadOnlySpan<byte> body) =>
        ErrorFields.TryParse(body, out var fields) && fields!.SqlState == SqlState.FeatureNotSupported;

    /// <summary>42804 with a context: stored code has a plan for another type of a record's field.</summary>
    internal static bool IsStalePlanInCode(ReadOnlySpan<byte> body) =>
        ErrorFields.HasSqlState(body, "42804") && body.IndexOf("\0W"u8) >= 0;

    /// <summary>The server has no statement with this name.</summary>
    internal static bool IsUnknownStatement(ReadOnlySpan<byte> body) =>
        ErrorFields.TryParse(body, out var fields) && fields!.SqlState == SqlState.InvalidStatementName;
}
