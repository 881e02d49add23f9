using System.Net.Sockets;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Cluster.Agents;

/// <summary>The console of a host's own dcp on its Unix socket, where dcp's own user needs no password.</summary>
/// <param name="socket">Path of the socket.</param>
internal sealed class PoolerEndPoint(string socket)
{
    /// <summary>Time for a connection to a database. Its host accepts it, however busy the database is.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time for the database's answer, for which it has to start a process. If a slow one counted as lost, addresses
    /// would move away from it, and its transactions would be cut.
    /// </summary>
    private static readonly TimeSpan s_databaseTimeout = TimeSpan.FromSeconds(3);

    internal static string GetSocketPath(DcpConfig config) =>
        Target.GetSocketPath(config.Pooler.UnixSocketDir, config.Pooler.ListenPort);

    /// <summary>
    /// The dcp of this host: a running one listens on the address from its start, whatever the file contains now. Null
    /// if neither is known.
    /// </summary>
    internal static PoolerEndPoint? FindLocal(AgentContext context, DcpConfig? config) =>
        (PoolerRecord.FindSocket(context.StateDirectory) ?? (config is null ? null : GetSocketPath(config))) is { } path
            ? new PoolerEndPoint(path)
            : null;

    /// <summary>Null if dcp has answered; otherwise the reason.</summary>
    /// <param name="ignoreNotRunning">Null also if dcp is not running.</param>
    internal Task<string?> RunCommandAsync(string command, TimeSpan timeout, bool ignoreNotRunning = false) =>
        RunAsync("dcp", (client, cancellation) => client.QueryAsync(command, cancellation), timeout, ignoreNotRunning);

    /// <summary>Checks that dcp answers, and asks what it serves. A dcp of an earlier version does not tell.</summary>
    internal async Task<(ServedConfig? Served, string? Problem)> MonitorAsync(TimeSpan timeout)
    {
        ServedConfig? served = null;
        var problem = await RunAsync(ClusterMonitorLogin.ApplicationName, AskAsync, timeout, false)
            .ConfigureAwait(false);
        return (served, problem);

        async Task AskAsync(SimpleQueryClient client, CancellationToken cancellation)
        {
            try
            {
                served = ServedConfig.From(
                    (await client.QueryAsync(ServedConfig.Query, cancellation).ConfigureAwait(false)).Rows
                );
            }
            catch (ServerErrorException)
            {
                // An error is an answer too.
            }
        }
    }

    private async Task<string?> RunAsync(
        string application,
        Func<SimpleQueryClient, CancellationToken, Task> action,
        TimeSpan timeout,
        bool ignoreNotRunning
    )
    {
        using CancellationTokenSource timer = new(timeout);
        try
        {
            SimpleQuerySettings settings = new(
                SimpleQuerySettings.CreateUnixEndPoint(socket),
                DcpConfig.ConsoleDatabase,
                DcpConfig.ConsoleDatabase,
                null,
                application
            );
            using var client = await SimpleQueryClient.ConnectAsync(settings, timer.Token).ConfigureAwait(false);
            await action(client, timer.Token).ConfigureAwait(false);
            return null;
        }
        catch (SocketException) when (ignoreNotRunning)
        {
            return null;
        }
        catch (Exception e) when (e is SocketException or IOException or ServerErrorException)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return $"no response within {timeout.TotalSeconds} s";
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
        var probes = targets.Select(target => ProbeAsync(target, clock)).ToList();
        while (probes.Count > 0)
        {
            var done = await Task.WhenAny(probes).ConfigureAwait(false);
            if (await done.ConfigureAwait(false))
                return true;
            probes.Remove(done);
        }

        return false;
    }

    private static async Task<bool> ProbeAsync(Target target, TimeProvider clock)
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
            await WaitAsync(connecting, s_connectTimeout, SelectMode.SelectWrite).ConfigureAwait(false);
            await connection.SendAsync(request).ConfigureAwait(false);
            // Until the wait is over, the answer stays in the socket, where a later check can see it.
            var response = new byte[1];
            var receiving = connection.ReceiveAsync(response, SocketFlags.Peek);
            await WaitAsync(receiving, s_databaseTimeout, SelectMode.SelectRead).ConfigureAwait(false);
            return await connection.ReceiveAsync(response).ConfigureAwait(false) == 1;

            async Task WaitAsync(Task step, TimeSpan timeout, SelectMode done)
            {
                try
                {
                    await step.WaitAsync(timeout, clock).ConfigureAwait(false);
                }
                catch (TimeoutException) when (connection.Poll(TimeSpan.Zero, done))
                {
                    // The database is not the late one: the kernel has its result, or has not been asked yet.
                    await step.WaitAsync(timeout, clock).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return false;
        }
    }
}
