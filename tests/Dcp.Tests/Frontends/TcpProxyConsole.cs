using System.Buffers;
using System.Net;
using Dcp.Tests.Admin;
using Dcp.Wire;

namespace Dcp.Tests.Frontends;

/// <summary>An administrator on the console of a <see cref="TcpProxyWorld"/>.</summary>
internal sealed class TcpProxyConsole
{
    private readonly MemoryPeer _peer;

    internal TcpProxyConsole(TcpProxyWorld world)
    {
        _peer = MemoryPeer.Connect(world.Network, new IPEndPoint(TcpProxyWorld.FrontendEndPoint.Address, 6432));
        Send(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                StartupCode.Protocol30,
                [new("user", "boss"), new("database", "pgbouncer")]
            )
        );
    }

    /// <summary>Rows with their cells separated by <c>|</c>; for a command its tag; for an error its message.</summary>
    internal string[] Query(string sql)
    {
        var reply = Send(output => FrontendMessages.WriteQuery(output, sql));
        if (reply.Error is { } error)
            return [error.Message];
        return reply.Columns.Length == 0 ? [reply.Tag!] : [.. reply.Rows.Select(row => string.Join('|', row))];
    }

    private ConsoleReply Send(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        _peer.Write(output.WrittenSpan);
        return ConsoleReply.Parse(_peer.ReadAll());
    }
}
