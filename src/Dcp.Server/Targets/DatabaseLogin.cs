using System.Buffers;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>
/// A login to a database over an open connection, for checks and for the servers of pools. The caller sends the startup
/// packet, and waits between the messages. Reactor thread.
/// </summary>
internal sealed class DatabaseLogin : IDisposable
{
    private const int MaxMessageLength = 64 * 1024;

    private readonly Connection _connection;
    private readonly MessageAssembler _assembler = new(MaxMessageLength);

    internal DatabaseLogin(
        Connection connection,
        ServerCredentials credentials,
        ScramKeyCache keyCache,
        AuthPolicy? policy = null
    )
    {
        _connection = connection;
        // Over TLS, SCRAM is bound to the server's certificate, which prevents a man in the middle.
        var binding = connection is TlsConnection { ServerEndPointBinding: { } hash }
            ? ChannelBinding.TlsServerEndPoint(hash)
            : ChannelBinding.None;
        State = new BackendLogin(credentials, keyCache, binding) { Policy = policy ?? AuthPolicy.Default };
    }

    internal BackendLogin State { get; }

    /// <summary>Handles the server's next message. Null if none has arrived.</summary>
    internal async ValueTask<LoginStep?> NextAsync()
    {
        var step = Receive(out var scramChallenge);
        if (scramChallenge is not null)
        {
            // The iterations of a SCRAM password take a millisecond or more, so they do not run on the reactor.
            ArrayBufferWriter<byte> response = new();
            step = await _connection.Reactor.OffloadAsync(() =>
                State.Receive((byte)BackendCode.Authentication, scramChallenge, response)
            );
            _connection.Write(response.WrittenSpan);
        }

        _connection.Flush();
        return step;
    }

    public void Dispose() => _assembler.Dispose();

    private LoginStep? Receive(out byte[]? scramChallenge)
    {
        scramChallenge = null;
        var result = _assembler.Next(_connection.Input, out var consumed, out var type, out var body);
        LoginStep? step = null;
        if (result == AssembleResult.Message && State.WillDeriveKeys(type, body))
            scramChallenge = body.ToArray();
        else if (result == AssembleResult.Message)
            step = State.Receive(type, body, _connection);
        else if (result != AssembleResult.NeedMore)
            step = State.Receive(0, [], _connection);
        _connection.Consume(consumed);
        return step;
    }
}
