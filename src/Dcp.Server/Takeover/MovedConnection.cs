using System.Net.Security;
using Dcp.Net;
using Dcp.Net.Tls;

namespace Dcp.Server.Takeover;

/// <summary>A connection that has left its process, and continues in the next one.</summary>
/// <param name="Descriptor">-1 if the connection was lost on the way.</param>
/// <param name="UnreadInput">Data from the other end that was not read yet.</param>
/// <param name="Tls">The state of the encryption; null without TLS.</param>
internal sealed record MovedConnection(int Descriptor, byte[] UnreadInput, TlsState? Tls)
{
    internal static async Task<MovedConnection> DetachAsync(Connection connection)
    {
        TaskCompletionSource<MovedConnection> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.HandOff(descriptor =>
            completion.SetResult(
                new MovedConnection(descriptor, connection.Input.ToArray(), (connection as TlsConnection)?.HandoffState)
            )
        );
        return await completion.Task;
    }

    /// <summary>Writes the TLS state of each of a message's sockets, after the client or server state.</summary>
    internal static void WriteTls(TransferWriter writer, params ReadOnlySpan<TlsState?> states)
    {
        foreach (var state in states)
        {
            writer.WriteNumber(state is null ? 0 : 1);
            if (state is null)
                continue;
            writer.WriteNumber((int)state.Suite);
            writer.WriteNumber(state.IsServer ? 1 : 0);
            writer.WriteBytes(state.ReadSecret);
            writer.WriteNumber((long)state.ReadSequence);
            writer.WriteBytes(state.WriteSecret);
            writer.WriteNumber((long)state.WriteSequence);
            writer.WriteBytes(state.EncryptedInput);
            state.EraseSecrets();
        }
    }

    /// <summary>The state of encryption for the message's next socket, or null.</summary>
    internal static TlsState? ReadTls(ref TransferReader reader) =>
        reader.ReadNumber() == 0
            ? null
            : new TlsState(
                (TlsCipherSuite)reader.ReadNumber(),
                reader.ReadNumber() != 0,
                reader.ReadBytes().ToArray(),
                (ulong)reader.ReadNumber(),
                reader.ReadBytes().ToArray(),
                (ulong)reader.ReadNumber(),
                reader.ReadBytes().ToArray()
            );

    /// <summary>
    /// Creates a connection on <paramref name="reactor"/>, and directly calls <paramref name="onAttached"/>.
    /// </summary>
    internal void Attach(Reactor reactor, Action<Connection> onAttached)
    {
        if (Tls is null)
            reactor.Adopt(Descriptor, UnreadInput, onAttached);
        else
            reactor.Adopt(Descriptor, Tls.EncryptedInput, transport =>
                onAttached(TlsConnection.Import(transport, Tls, UnreadInput))
            );
    }
}
