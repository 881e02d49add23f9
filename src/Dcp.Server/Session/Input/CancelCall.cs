using System.Buffers.Binary;
using System.Globalization;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A request that is nothing but <c>SELECT pg_cancel_backend(N)</c>, with a constant or a parameter.</summary>
internal readonly record struct CancelCall(int ProcessId, short ResultFormat)
{
    private const byte Int4TypeOid = 23;

    /// <summary>Reads a single statement. Null if it is another one, or if the database might reject it.</summary>
    internal static CancelCall? Parse(ClientRequest request)
    {
        if (
            !LoneStatement.TryBegin(request, out var lexer)
            || !lexer.Skip("select"u8)
            || (lexer.Skip("pg_catalog"u8) && !lexer.Skip('.'))
            || !lexer.Skip("pg_cancel_backend"u8)
            || !lexer.Skip('(')
        )
            return null;

        var isParameter = lexer is { Kind: SqlTokenKind.Parameter, ParameterNumber: 1 };
        var constant = lexer.Kind == SqlTokenKind.Number ? ParseNumber(lexer.Token) : null;
        if (!lexer.Read() || !lexer.IsSymbol(')') || !LoneStatement.IsEmpty(lexer.Remaining))
            return null;

        var parameterTypes = request.Sql[(request.Sql.IndexOf((byte)0) + 1)..];
        if (request.Shape == RequestShape.Query)
            return constant is { } number && parameterTypes.IsEmpty ? new CancelCall(number, 0) : null;

        // After a limit of one row, the database would suspend the portal.
        if (
            !(parameterTypes is [0, 0] || (isParameter && parameterTypes is [0, 1, 0, 0, 0, 0 or Int4TypeOid]))
            || (request.FirstMessageType == FrontendCode.Bind && request.StatementName.IsEmpty)
            || request.RowLimit == 1
            || !BindMessage.TryParse(request.BindBody, out var bind)
            || bind.Parameters.Count != (isParameter ? 1 : 0)
            || GetOnlyFormat(bind.ResultFormats) is not { } resultFormat
            || GetOnlyFormat(bind.ParameterFormats) is not { } parameterFormat
        )
            return null;

        foreach (var value in bind.Parameters)
            constant =
                parameterFormat == 0 ? ParseNumber(value.Bytes)
                : value.Bytes.Length == sizeof(int) ? BinaryPrimitives.ReadInt32BigEndian(value.Bytes)
                : null;
        return constant is { } processId ? new CancelCall(processId, resultFormat) : null;
    }

    private static short? GetOnlyFormat(FormatList formats) =>
        formats.Count == 0 ? (short)0
        : formats.Count == 1 && formats[0] is 0 or 1 ? formats[0]
        : null;

    private static int? ParseNumber(ReadOnlySpan<byte> text) =>
        !text.ContainsAnyExceptInRange((byte)'0', (byte)'9')
        && int.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
