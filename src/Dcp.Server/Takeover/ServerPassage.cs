using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;

namespace Dcp.Server.Takeover;

/// <summary>
/// A server on its way between processes, with everything that the next one needs to use it for clients.
/// </summary>
/// <param name="HadStatements">The server has prepared statements, whose names mean nothing to the next
/// process.</param>
internal sealed record ServerPassage(
    string Database,
    string User,
    Target Target,
    EndPoint EndPoint,
    IReadOnlyList<KeyValuePair<string, string>> Welcome,
    ParameterValues Parameters,
    int ProcessId,
    byte[] CancelKey,
    TimeSpan Age,
    bool HadStatements,
    byte[] Input
)
{
    /// <summary>Describes a server. On its reactor, while its connection is being handed over.</summary>
    internal static ServerPassage Of(ServerConnection server, ReadOnlySpan<byte> input) =>
        new(
            server.Pool.Database.Name,
            server.Pool.User.Name,
            server.Target!,
            server.EndPoint!,
            server.Welcome,
            server.Parameters,
            server.ProcessId,
            server.CancelKey.ToArray(),
            server.Reactor.Elapsed(server.ConnectedAt, server.Reactor.Now),
            server.Statements.Count > 0 || server.Prepared.Count > 0,
            input.ToArray()
        );

    internal void Write(TransferWriter to)
    {
        to.Text(Database);
        to.Text(User);
        to.Text(Target.Host);
        to.Number(Target.Port);
        var address = EndPoint.Serialize();
        to.Number((int)address.Family);
        to.Bytes(address.Buffer.Span[..address.Size]);
        to.Pairs(Welcome);
        to.Pairs(Parameters.Items.ToArray());
        to.Number(ProcessId);
        to.Bytes(CancelKey);
        to.Number(Age.Ticks);
        to.Number(HadStatements ? 1 : 0);
        to.Bytes(Input);
    }

    internal static ServerPassage Read(ref TransferReader from) =>
        new(
            from.Text(),
            from.Text(),
            new Target(from.Text(), (int)from.Number()),
            ReadEndPoint((AddressFamily)from.Number(), from.Bytes()),
            from.Pairs(),
            ParameterValues.Of(from.Pairs()),
            (int)from.Number(),
            from.Bytes().ToArray(),
            TimeSpan.FromTicks(from.Number()),
            from.Number() != 0,
            from.Bytes().ToArray()
        );

    /// <summary>
    /// Adds the server to <paramref name="pool"/>, and returns it. If the pool's database does not have this target any
    /// more, a client keeps its server, as after a reload. A free one is closed, and the result is null. On the
    /// connection's reactor.
    /// </summary>
    /// <param name="pool">Null: the database is not configured any more.</param>
    internal ServerConnection? Enter(Pool? pool, Connection connection, bool isFree)
    {
        var member = pool?.Set.TargetsOf(pool.Database).Find(Target, EndPoint);
        if (pool is null || (member is null && isFree))
        {
            Dcp.Wire.FrontendMessages.WriteTerminate(connection);
            connection.Close();
            return null;
        }

        ServerConnection server = new(pool, connection.Reactor);
        server.Opened(connection, Target, EndPoint, TlsNames.Of(connection));
        server.LoggedIn(Welcome, ProcessId, CancelKey);
        if (!LoginSettings.MayExist(server))
            server.Accepted();
        server.TakenOver(Age, Parameters);
        if (isFree)
            server.SequencesOf = ServerConnection.SeveralClients;
        server.Member = member;
        if (member is null)
            server.CloseNeeded = "host removed from the configuration";
        pool.Adopt(server);
        return server;
    }

    private static EndPoint ReadEndPoint(AddressFamily family, ReadOnlySpan<byte> bytes)
    {
        SocketAddress address = new(family, bytes.Length);
        bytes.CopyTo(address.Buffer.Span);
        EndPoint kind =
            family == AddressFamily.Unix ? new UnixDomainSocketEndPoint("\0") : new IPEndPoint(IPAddress.Any, 0);
        return kind.Create(address);
    }
}
