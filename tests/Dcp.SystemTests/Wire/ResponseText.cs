using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Dcp.Wire;

namespace Dcp.SystemTests.Wire;

/// <summary>A message as a line of text, without what differs from one connection or database to the next.</summary>
internal static class ResponseText
{
    private const int MaxLength = 4000;

    internal static string Format(BackendCode code, ReadOnlySpan<byte> body)
    {
        var text = code switch
        {
            BackendCode.BackendKeyData => $"key of {(body.Length - 4).ToString(CultureInfo.InvariantCulture)} bytes",
            BackendCode.Authentication => FormatAuthRequest(body),
            BackendCode.ErrorResponse or BackendCode.NoticeResponse => FormatError(body),
            BackendCode.RowDescription => FormatColumns(body),
            BackendCode.NotificationResponse => FormatRaw(body[4..]),
            _ => FormatRaw(body),
        };
        return $"{(char)code} {(text.Length > MaxLength ? Digest(text) : text)}";
    }

    /// <summary>The authentication request, without its random parts.</summary>
    private static string FormatAuthRequest(ReadOnlySpan<byte> body) =>
        BinaryPrimitives.ReadInt32BigEndian(body) is 5 or 11 or 12
            ? BinaryPrimitives.ReadInt32BigEndian(body).ToString(CultureInfo.InvariantCulture)
            : FormatRaw(body);

    /// <summary>
    /// Formats an error without its source location, because through a pooler another message may raise it. Fatal
    /// errors keep only severity and SQLSTATE, because poolers have their own texts.
    /// </summary>
    private static string FormatError(ReadOnlySpan<byte> body)
    {
        if (!ErrorFields.TryParse(body, out var error))
            return FormatRaw(body);
        return string.Join(
            '|',
            error!
                .Fields.ToArray()
                .Where(field =>
                    field.Code is not (ErrorFieldCode.File or ErrorFieldCode.Line or ErrorFieldCode.Routine)
                    && (!error.IsFatal || field.Code is ErrorFieldCode.Severity or ErrorFieldCode.SqlState)
                )
                .Select(field => $"{(char)field.Code}{field.Text}")
        );
    }

    /// <summary>Formats a RowDescription without table OIDs, which differ between databases.</summary>
    private static string FormatColumns(ReadOnlySpan<byte> body)
    {
        var copy = body.ToArray();
        var position = 2;
        for (int remainingColumns = BinaryPrimitives.ReadInt16BigEndian(copy); remainingColumns > 0; remainingColumns--)
        {
            position = Array.IndexOf(copy, (byte)0, position) + 1;
            copy.AsSpan(position, 4).Clear();
            position += 18;
        }

        return FormatRaw(copy);
    }

    private static string FormatRaw(ReadOnlySpan<byte> body) => Encoding.Latin1.GetString(body).Replace('\0', '|');

    private static string Digest(string text) =>
        $"{text.Length.ToString(CultureInfo.InvariantCulture)} bytes {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(Encoding.Latin1.GetBytes(text)))}";
}
