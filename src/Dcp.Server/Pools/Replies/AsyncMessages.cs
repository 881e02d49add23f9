using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>Reads the body of a NotificationResponse, which is only valid during the call.</summary>
internal delegate void NotificationReader(ReadOnlySpan<byte> body);

/// <summary>
/// Messages that an idle server sends by itself: notices, changed parameters after a reload of its configuration,
/// notifications without a listening client, and the error before it closes the connection.
/// </summary>
internal static class AsyncMessages
{
    private const int MaxMessageLength = 16 * 1024;

    /// <summary>
    /// Reads the notifications at the beginning of the input. False if one is incomplete and its rest has to be
    /// awaited.
    /// </summary>
    internal static bool TryDrainNotifications(ServerConnection server, NotificationReader? onNotification)
    {
        var connection = server.Connection!;
        MessageScanner scanner = new(MaxMessageLength);
        while (connection.Input is { IsEmpty: false } input && input[0] == (byte)BackendCode.NotificationResponse)
        {
            if (!scanner.TryReadComplete(input, out var messageLength))
                return input.Length > MaxMessageLength;
            onNotification?.Invoke(input.Slice(MessageScanner.HeaderSize, scanner.BodyLength));
            connection.Consume(messageLength);
        }

        return true;
    }

    /// <summary>Reads the messages. Returns the reason if the server can no longer be used; otherwise null.</summary>
    internal static CloseReason? Drain(ServerConnection server)
    {
        try
        {
            return DrainCore(server);
        }
        catch (Exception exception)
        {
            // An error in dcp closes this server, and does not affect the caller.
            server.Pool.PoolSet.Log.InternalError(exception, server.LogName);
            server.Connection!.MarkBroken();
            return CloseReason.InternalError;
        }
    }

    private static CloseReason? DrainCore(ServerConnection server)
    {
        var connection = server.Connection!;
        MessageScanner scanner = new(MaxMessageLength);
        while (!connection.Input.IsEmpty)
        {
            var input = connection.Input;
            if (!scanner.TryReadComplete(input, out var messageLength))
            {
                // An incomplete message may still be completed by the next data. The server is not usable meanwhile.
                return input.Length > MaxMessageLength ? CloseReason.IdleOverflow : null;
            }

            var body = input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
            var code = (BackendCode)scanner.Type;
            if (
                code
                is not (
                    BackendCode.NoticeResponse
                    or BackendCode.NotificationResponse
                    or BackendCode.ParameterStatus
                    or BackendCode.ErrorResponse
                )
            )
                return CloseReason.IdleMessage;
            if (ReplyReader.Receive(server, code, body).Kind == ReplyKind.Unexpected)
                return CloseReason.MalformedParameter;
            if (code == BackendCode.ErrorResponse)
                return ErrorFields.TryParse(body, out var error)
                    ? CloseReason.ServerError.WithDetail(error!.Message)
                    : CloseReason.MalformedError;
            if (code == BackendCode.NotificationResponse)
                server.NotificationReader?.Invoke(body);

            connection.Consume(messageLength);
        }

        return null;
    }
}
