using System.Text;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// Reads a receiver's response after it has accepted a message: either nothing, or the number of refused points or
/// spans with the reason (ExportMetricsServiceResponse and ExportTraceServiceResponse, partial_success).
/// </summary>
internal static class OtlpResponse
{
    private const int MaxLength = 64 * 1024;
    private const int MaxShownLength = 300;

    internal static async Task<OtlpResult> ReadAsync(
        HttpResponseMessage response,
        string itemName,
        CancellationToken cancellation
    )
    {
        await using var stream = await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        var bytes = new byte[MaxLength];
        var length = await stream
            .ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation)
            .ConfigureAwait(false);
        return Read(bytes.AsSpan(0, length), itemName);
    }

    /// <summary>
    /// Parses the body. An invalid one counts as success, because the receiver has accepted the message.
    /// </summary>
    internal static OtlpResult Read(ReadOnlySpan<byte> response, string itemName)
    {
        ulong rejectedCount = 0;
        var errorMessage = "";
        if (!TryFindField(response, 1, out var partialSuccess, out _))
            return new OtlpResult(Problem: null) { RejectedCount = 0 };
        if (TryFindField(partialSuccess, 1, out _, out var count))
            rejectedCount = count;
        if (TryFindField(partialSuccess, 2, out var message, out _))
            errorMessage = Encoding.UTF8.GetString(message);
        if (errorMessage.Length > MaxShownLength)
            errorMessage = errorMessage[..MaxShownLength];
        var problem =
            $"{rejectedCount} of the {itemName} were rejected{(errorMessage.Length > 0 ? $": {errorMessage}" : "")}";
        return new OtlpResult(rejectedCount == 0 ? null : problem) { RejectedCount = rejectedCount };
    }

    /// <summary>Finds the first field with this number in a message.</summary>
    private static bool TryFindField(
        ReadOnlySpan<byte> message,
        int fieldNumber,
        out ReadOnlySpan<byte> bytes,
        out ulong varintValue
    )
    {
        bytes = default;
        varintValue = 0;
        while (TryReadVarint(ref message, out var tag))
        {
            switch (tag & 7)
            {
                case 0 when TryReadVarint(ref message, out varintValue):
                    break;
                case 1 when message.Length >= 8:
                    message = message[8..];
                    break;
                case 2 when TryReadVarint(ref message, out var length) && length <= (ulong)message.Length:
                    bytes = message[..(int)length];
                    message = message[(int)length..];
                    break;
                case 5 when message.Length >= 4:
                    message = message[4..];
                    break;
                default:
                    return false;
            }

            if (tag >> 3 == (ulong)fieldNumber)
                return true;
        }

        return false;
    }

    private static bool TryReadVarint(ref ReadOnlySpan<byte> bytes, out ulong value)
    {
        value = 0;
        for (var i = 0; i < Math.Min(bytes.Length, 10); i++)
        {
            value |= (ulong)(bytes[i] & 0x7f) << (7 * i);
            if (bytes[i] >= 0x80)
                continue;
            bytes = bytes[(i + 1)..];
            return true;
        }

        return false;
    }
}
