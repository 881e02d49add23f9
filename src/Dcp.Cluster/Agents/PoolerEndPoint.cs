using System.Net.Sockets;
using Dcp.Client;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>The console of a host's own dcp on its Unix socket, where dcp's own user needs no password.</summary>
/// <param name="socket">Path of the socket.</param>
internal sealed class PoolerEndPoint(string socket)
{
    /// <summary>Time for a connection to a database. Its host accepts it, however busy the database is.</summary>
    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time for the database's answer, for which it has to start a process. If a slow one counted as lost, addresses
    /// would move away from it, and its transactions would be cut.
    /// </summary>
    private static readonly TimeSpan s_databaseLimit = TimeSpan.FromSeconds(3);

    internal static string SocketOf(DcpConfig config) =>
        Target.SocketPathOf(config.Pooler.UnixSocketDir, config.Pooler.ListenPort);

    /// <summary>
    /// The dcp of this host: a running one listens on the address from its start, whatever the file contains now. Null
    /// if neither is known.
    /// </summary>
    internal static PoolerEndPoint? Here(AgentContext context, DcpConfig? config) =>
        (PoolerRecord.AnySocket(context.Scratch) ?? (config is null ? null : SocketOf(config))) is { } path
            ? new PoolerEndPoint(path)
            : null;

    /// <summary>Null if dcp has answered; otherwise the reason.</summary>
    /// <param name="absentWillDo">Null also if dcp is not running.</param>
    internal async Task<string?> AskAsync(string command, TimeSpan limit, bool absentWillDo = false)
    {
        using CancellationTokenSource timer = new(limit);
        try
        {
            SimpleQuerySettings settings = new(
                SimpleQuerySettings.SocketOf(socket),
                DcpConfig.ConsoleDatabase,
                DcpConfig.ConsoleDatabase,
                null,
                "dcp"
            );
            using var client = await SimpleQueryClient.ConnectAsync(settings, timer.Token).ConfigureAwait(false);
            await client.QueryAsync(command, timer.Token).ConfigureAwait(false);
            return null;
        }
        catch (SocketException) when (absentWillDo)
        {
            return null;
        }
        catch (Exception e) when (e is SocketException or IOException or ServerErrorException)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return $"no response within {limit.TotalSeconds} s";
        }
    }

    /// <summary>
    /// One of the databases' targets answers like PostgreSQL. dcp asks it for encryption, which needs no login, and any
    /// answer is sufficient.
    /// </summary>
    internal static async Task<bool> ReachesDatabaseAsync(DcpConfig config, TimeProvider clock)
    {
        var targets = config.Entries.SelectMany(database => database.Targets).Distinct().ToList();
        if (targets.Count == 0)
            return true;
        var probes = targets.Select(target => AnswersAsync(target, clock)).ToList();
        while (probes.Count > 0)
        {
            var done = await Task.WhenAny(probes).ConfigureAwait(false);
            if (await done.ConfigureAwait(false))
                return true;
            probes.Remove(done);
        }

        return false;
    }

    private static async Task<bool> AnswersAsync(Target target, TimeProvider clock)
    {
        // The length, and the code of an SSLRequest:
        // https://www.postgresql.org/docs/current/protocol-message-formats.html
        byte[] request = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];
        try
        {
            using Socket connection = target.IsUnix
                ? new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
                : new(SocketType.Stream, ProtocolType.Tcp);
            var connecting = target.IsUnix
                ? connection.ConnectAsync(new UnixDomainSocketEndPoint(target.SocketPath))
                : connection.ConnectAsync(target.Host, target.Port);
            await WaitAsync(connecting, s_connectLimit, SelectMode.SelectWrite).ConfigureAwait(false);
            await connection.SendAsync(request).ConfigureAwait(false);
            // Until the wait is over, the answer stays in the socket, where a late look can see it.
            var answer = new byte[1];
            var answering = connection.ReceiveAsync(answer, SocketFlags.Peek);
            await WaitAsync(answering, s_databaseLimit, SelectMode.SelectRead).ConfigureAwait(false);
            return await connection.ReceiveAsync(answer).ConfigureAwait(false) == 1;

            async Task WaitAsync(Task step, TimeSpan limit, SelectMode done)
            {
                try
                {
                    await step.WaitAsync(limit, clock).ConfigureAwait(false);
                }
                catch (TimeoutException) when (connection.Poll(TimeSpan.Zero, done))
                {
                    // The database is not the late one: the kernel has its result, or has not been asked yet.
                    await step.WaitAsync(limit, clock).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return false;
        }
    }
}
