using System.Buffers;
using System.Globalization;
using System.Net;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Takeover;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// <c>SHOW FDS</c>: all sockets without TLS, with the information that PgBouncer's own takeover needs. This includes
/// secrets, so it is only for administrators. During SUSPEND, the process's own user also gets the sockets themselves,
/// one with each row.
/// </summary>
internal static class FdsShow
{
    private const int ByteaOid = 17;

    private static readonly IReadOnlyList<FieldDescription> s_columns =
    [
        .. ColumnList.Parse(
            "fd:int4",
            "task",
            "user",
            "database",
            "addr",
            "port:int4",
            "cancel:int8",
            "link:int4",
            "client_encoding",
            "std_strings",
            "datestyle",
            "timezone",
            "password"
        ),
        new FieldDescription("scram_client_key", ByteaOid),
        new FieldDescription("scram_server_key", ByteaOid),
    ];

    internal static async Task RunAsync(ConsoleContext context)
    {
        List<string?[]> rows =
        [
            .. context.Control.Listeners.Select(listener => ListenerRow(listener, context.Host.Settings.ListenPort)),
        ];
        foreach (var sessionRows in await context.Host.CollectAsync(SessionRows))
            rows.AddRange(sessionRows);
        foreach (var reactor in context.Host.Reactors)
        {
            foreach (var pool in context.Host.Pools.All)
            {
                var servers = pool.Snapshot().Servers;
                rows.AddRange(
                    await ReactorCall.RunAsync(reactor, () =>
                        servers
                            .Where(server => server is { LinkedClientId: 0, Connection.IsOnCurrentReactor: true })
                            .SelectMany(server => ServerRows(server, 0))
                            .ToList()
                    )
                );
            }
        }

        if (context.Host.IsSuspended && ConsoleAccess.IsProcessOwner(context.Session))
            await SendWithDescriptorsAsync(context, rows);
        else
            context.Complete(s_columns, rows);
    }

    /// <summary>
    /// Sends the rows with their sockets through a blocking channel. The console continues on it afterwards.
    /// </summary>
    private static async Task SendWithDescriptorsAsync(ConsoleContext context, List<string?[]> rows)
    {
        var session = context.Session;
        var reactor = session.Reactor;
        TaskCompletionSource<int> handoffCompletion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        session.Connection.HandOff(handoffCompletion.SetResult);
        if (await handoffCompletion.Task is not (>= 0 and var descriptor))
            return;
        using DescriptorChannel channel = new(descriptor);
        await reactor.OffloadAsync(() =>
        {
            TransferLink link = new(channel);
            ArrayBufferWriter<byte> message = new();
            BackendMessages.WriteRowDescription(message, [.. s_columns]);
            link.SendRaw(message.WrittenSpan);
            foreach (var row in rows)
            {
                message.ResetWrittenCount();
                BackendMessages.WriteDataRow(message, row);
                link.SendRaw(message.WrittenSpan, int.Parse(row[0]!, CultureInfo.InvariantCulture));
            }

            return rows.Count;
        });
        reactor.Adopt(channel.DetachDescriptor(), [], session.ReplaceConnection);
        context.Complete("SHOW");
    }

    private static string?[] ListenerRow((EndPoint EndPoint, int Descriptor) listener, int unixPort)
    {
        var (address, port) = FormatAddress(listener.EndPoint, unixPort);
        return [Cell.Format(listener.Descriptor), "pooler", null, null, address, port, "0", "0", .. new string?[7]];
    }

    /// <summary>The rows of a client and its server, if it has one. On their reactor.</summary>
    private static List<string?[]> SessionRows(ClientSession session)
    {
        if (session.IsConsole || session.Pool is not { } pool || !session.Connection.IsPlainSocket)
            return [];
        var server = session.Lease.Server;
        if (server?.Connection is { IsPlainSocket: false })
            return [];
        var (address, port) = FormatAddress(session.Connection.RemoteEndPoint, session.Host.Settings.ListenPort);
        var serverDescriptor = server?.Connection?.Descriptor ?? 0;
        List<string?[]> rows =
        [
            Row(
                session.Connection.Descriptor,
                "client",
                session.UserName,
                pool,
                address,
                port,
                (long)session.CancelKey.Value,
                serverDescriptor,
                session.Parameters,
                session.Identity.ScramKeys
            ),
        ];
        if (server is not null)
            rows.AddRange(ServerRows(server, session.Connection.Descriptor));
        return rows;
    }

    private static IEnumerable<string?[]> ServerRows(ServerConnection server, int clientDescriptor)
    {
        if (server.State == ServerState.Closed || server.Connection is not { IsPlainSocket: true } connection)
            yield break;
        var (address, port) = FormatAddress(server.EndPoint, server.Target?.Port ?? 0);
        var cancelSecret =
            server.CancelKey.Length == sizeof(int)
                ? System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(server.CancelKey.Span)
                : 0;
        yield return Row(
            connection.Descriptor,
            "server",
            server.Pool.User.Name,
            server.Pool,
            address,
            port,
            ((long)server.ProcessId << 32) | cancelSecret,
            clientDescriptor,
            server.Parameters,
            server.Pool.Credentials.Keys
        );
    }

    private static string?[] Row(
        int descriptor,
        string socketKind,
        string user,
        Pool pool,
        string? address,
        string port,
        long cancelKey,
        int linkedDescriptor,
        ParameterValues parameters,
        ScramKeys? scramKeys
    ) =>
        [
            Cell.Format(descriptor),
            socketKind,
            user,
            pool.Database.Name,
            address,
            port,
            Cell.Format(cancelKey),
            Cell.Format(linkedDescriptor),
            parameters["client_encoding"],
            parameters["standard_conforming_strings"],
            parameters["DateStyle"],
            parameters["TimeZone"],
            pool.PoolSet.Registry.Config.Secrets.Find(user) is null ? pool.Database.FindCachedSecret(user)?.Text : null,
            scramKeys is null ? null : $"\\x{Convert.ToHexStringLower(scramKeys.ClientKey)}",
            scramKeys is null ? null : $"\\x{Convert.ToHexStringLower(scramKeys.ServerKey)}",
        ];

    private static (string? Address, string Port) FormatAddress(EndPoint? endPoint, int unixPort) =>
        endPoint switch
        {
            IPEndPoint ip => (ip.Address.ToString(), Cell.Format(ip.Port)),
            _ => ("unix", Cell.Format(unixPort)),
        };
}
