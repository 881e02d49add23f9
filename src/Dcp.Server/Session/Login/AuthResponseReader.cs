using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Reads a client's response to an authentication request. Passwords and the tokens of other methods share one message
/// type.
/// </summary>
internal static class AuthResponseReader
{
    private const int MaxLength = 64 * 1024;

    /// <summary>The body of the next response; null: none came, and the session is over.</summary>
    internal static async Task<byte[]?> ReadAsync(ClientSession session)
    {
        if (await ReadMessageAsync(session) is not var (type, body))
            return null;
        if (type == (byte)FrontendCode.Password)
            return body;
        session.Fail(SqlState.ProtocolViolation, type == 0 ? "invalid password packet" : "expected password response");
        return null;
    }

    /// <summary>
    /// Sends the request, and waits for the client's next message. Its type is 0 if it cannot be a response. Null: the
    /// session is over.
    /// </summary>
    internal static async Task<(byte Type, byte[] Body)?> ReadMessageAsync(ClientSession session)
    {
        session.Connection.Flush();
        using MessageAssembler assembler = new(MaxLength);
        while (true)
        {
            if (PasswordLogin.ReadMessage(session.Connection, assembler) is { } message)
                return message;
            if (!await session.WaitForEventAsync())
                return null;
        }
    }
}
