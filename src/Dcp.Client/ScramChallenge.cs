using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Client;

/// <summary>
/// Begins a login and disconnects before the proof. The server's challenge has the salt of the user's secret, and the
/// server counts no failed login.
/// </summary>
public static class ScramChallenge
{
    /// <summary>The codes of AuthenticationSASL and AuthenticationSASLContinue.</summary>
    private const int SaslCode = 10,
        SaslContinueCode = 11;

    /// <summary>The server-first-message of RFC 5802; null if the server does not ask for SCRAM.</summary>
    /// <exception cref="IOException">The server closes the connection, or speaks another protocol.</exception>
    /// <exception cref="ServerErrorException">The server refuses the user without asking for a password.</exception>
    public static async Task<string?> FetchAsync(SimpleQuerySettings settings, CancellationToken cancellation)
    {
        var stream = await SimpleQueryClient.OpenStreamAsync(settings, cancellation).ConfigureAwait(false);
        using SimpleQueryClient client = new(settings, stream);
        await client.SendStartupAsync(cancellation).ConfigureAwait(false);
        var saslRequest = await ReadAuthMessageAsync(SaslCode).ConfigureAwait(false);
        if (saslRequest is null)
            return null;
        ArrayBufferWriter<byte> output = new();
        BackendLogin login = new(ServerCredentials.FromPassword(settings.User, "never used"));
        if (login.Receive((byte)BackendCode.Authentication, saslRequest, output) != LoginStep.Continue)
            return null;
        await stream.WriteAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
        return await ReadAuthMessageAsync(SaslContinueCode).ConfigureAwait(false) is { } challenge
            ? Encoding.ASCII.GetString(challenge.AsSpan(sizeof(int)))
            : null;

        async Task<byte[]?> ReadAuthMessageAsync(int code)
        {
            var (type, body) = await client.ReadLoginMessageAsync(cancellation).ConfigureAwait(false);
            var isExpected =
                type == BackendCode.Authentication
                && body.Length >= sizeof(int)
                && BinaryPrimitives.ReadInt32BigEndian(body) == code;
            return isExpected ? body : null;
        }
    }
}
