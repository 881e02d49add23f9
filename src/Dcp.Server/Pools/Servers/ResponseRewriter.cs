using System.Buffers.Binary;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Translates a server's response, because the server received a different text than the client sent. Belongs to one
/// client request, which may have become several server requests.
/// </summary>
internal abstract class ResponseRewriter
{
    /// <summary>Sends an error to the client. False if the client must not see it.</summary>
    /// <param name="failedRequest">The request that the error answers.</param>
    /// <param name="body">The server's error, as on the wire.</param>
    internal abstract bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body);

    /// <summary>
    /// True if another message of the server is not for the client, because it answers one of dcp's own statements.
    /// </summary>
    /// <param name="body">Empty if it is too long to matter.</param>
    internal virtual bool ShouldHide(BackendCode code, ReadOnlySpan<byte> body) => false;

    /// <summary>Receives a row of one of dcp's own requests.</summary>
    /// <param name="body">Empty if it is too long to matter.</param>
    internal virtual void OnInternalRow(ReadOnlySpan<byte> body) { }

    /// <summary>Sends the error unchanged.</summary>
    protected static bool ForwardError(Connection client, ReadOnlySpan<byte> body)
    {
        WriteMessage(client, BackendCode.ErrorResponse, body);
        return true;
    }

    internal static void WriteMessage(Connection client, BackendCode code, ReadOnlySpan<byte> body)
    {
        Span<byte> header = stackalloc byte[MessageScanner.HeaderSize];
        header[0] = (byte)code;
        BinaryPrimitives.WriteInt32BigEndian(header[1..], 4 + body.Length);
        client.Write(header);
        client.Write(body);
    }
}
