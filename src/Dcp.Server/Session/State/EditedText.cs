using System.Buffers;
using System.Globalization;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A client's text with dcp's changes. An error gets its position in the client's own text.</summary>
internal class EditedText : ResponseRewriter
{
    private readonly ArrayBufferWriter<byte> _sql = new();

    /// <summary>The place and growth of each change, in characters. Positions are only exact for UTF8.</summary>
    private readonly List<(int At, int Length)> _insertions = [];
    private int _characterCount;

    /// <summary>The text that is sent.</summary>
    internal ReadOnlySpan<byte> Sql => _sql.WrittenSpan;

    internal void Copy(ReadOnlySpan<byte> text)
    {
        _sql.Write(text);
        _characterCount += CountCharacters(text);
    }

    internal void Replace(ReadOnlySpan<byte> text, ReadOnlySpan<byte> replacement)
    {
        _insertions.Add((_characterCount, CountCharacters(replacement) - CountCharacters(text)));
        Copy(replacement);
    }

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (
            !ErrorFields.TryParse(body, out var error)
            || !int.TryParse(error![ErrorFieldCode.Position], CultureInfo.InvariantCulture, out var position)
        )
            return ForwardError(client, body);
        var insertedLength = _insertions.Sum(change =>
            Math.Clamp(position - 1 - change.At, 0, Math.Max(change.Length, 0))
        );

        ErrorField corrected = new(ErrorFieldCode.Position, $"{position - insertedLength}");
        BackendMessages.WriteErrorResponse(
            client,
            new ErrorFields([
                .. error.Fields.ToArray().Select(field => field.Code == corrected.Code ? corrected : field),
            ])
        );
        return true;
    }

    internal static int CountCharacters(ReadOnlySpan<byte> text)
    {
        var count = 0;
        foreach (var value in text)
        {
            if ((value & 0xC0) != 0x80)
                count++;
        }

        return count;
    }
}
