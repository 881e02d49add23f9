using System.Net.Sockets;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Cluster.Agents;

/// <summary>The console of a host's own dcp on its Unix socket, where dcp's own user needs no password.</summary>
/// <param name="socketPath">Path of the socket.</param>
internal sealed class PoolerEndPoint(string socketPath)
{
    /// <summary>Timeout for the TCP connect, which the host's kernel accepts however busy the database is.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Timeout for the database's response, which needs a new backend. If a slow database counted as lost, addresses
    /// would move away from it, and its transactions would be cut.
    /// </summary>
    private static readonly TimeSpan s_databaseTimeout = TimeSpan.FromSeconds(3);

    internal static string GetSocketPath(DcpConfig config) =>
        Target.GetSocketPath(config.Pooler.UnixSocketDir, config.Pooler.ListenPort);

    /// <summary>
    /// Finds this host's console: at the socket recorded at dcp's start, or else at the configured one. Null if neither
    /// is known.
    /// </summary>
    internal static PoolerEndPoint? FindLocal(AgentContext context, DcpConfig? config) =>
        (PoolerRecord.FindSocketPath(context.StateDirectory) ?? (config is null ? null : GetSocketPath(config)))
            is { } path
            ? new PoolerEndPoint(path)
            : null;

    /// <summary>Null if dcp has answered; otherwise the reason.</summary>
    /// <param name="ignoreNotRunning">Null also if dcp is not running.</param>
    internal Task<string?> RunCommandAsync(string command, TimeSpan timeout, bool ignoreNotRunning = false) =>
        RunOnConsoleAsync(
            "dcp",
            (client, cancellation) => client.QueryAsync(command, cancellation),
            timeout,
            ignoreNotRunning
        );

    /// <summary>
    /// Checks that dcp responds, and queries its loaded configuration, which older versions do not report.
    /// </summary>
    internal async Task<(ServedConfig? Served, string? Problem)> MonitorAsync(TimeSpan timeout)
    {
        ServedConfig? servedConfig = null;
        var problem = await RunOnConsoleAsync(
                ClusterMonitorLogin.ApplicationName,
                QueryServedConfigAsync,
                timeout,
                false
            )
            .ConfigureAwait(false);
        return (servedConfig, problem);

        async Task QueryServedConfigAsync(SimpleQueryClient client, CancellationToken cancellation)
        {
            try
            {
                servedConfig = ServedConfig.From(
                    (await client.QueryAsync(ServedConfig.Query, cancellation).ConfigureAwait(false)).Rows
                );
            }
            catch (ServerErrorException)
            {
                // An error response also shows that dcp is alive.
            }
        }
    }

    private async Task<string?> RunOnConsoleAsync(
        string applicationName,
        Func<SimpleQueryClient, CancellationToken, Task> action,
        TimeSpan timeout,
        bool ignoreNotRunning
    )
    {
        using CancellationTokenSource timeoutSource = new(timeout);
        try
        {
            SimpleQuerySettings settings = new(
                SimpleQuerySettings.CreateUnixEndPoint(socketPath),
                DcpConfig.ConsoleDatabase,
                DcpConfig.ConsoleDatabase,
                null,
                applicationName
            );
            using var client = await SimpleQueryClient
                .ConnectAsync(settings, timeoutSource.Token)
                .ConfigureAwait(false);
            await action(client, timeoutSource.Token).ConfigureAwait(false);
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
    /// Returns true if any database target responds to an SSLRequest, which needs no login.
    /// </summary>
    internal static async Task<bool> ReachesDatabaseAsync(DcpConfig config, TimeProvider clock)
    {
        var targets = config.Entries.SelectMany(database => database.Targets).Distinct().ToList();
        if (targets.Count == 0)
            return true;
        var probes = targets.Select(target => ProbeDatabaseAsync(target, clock)).ToList();
        while (probes.Count > 0)
        {
            var completedProbe = await Task.WhenAny(probes).ConfigureAwait(false);
            if (await completedProbe.ConfigureAwait(false))
                return true;
            probes.Remove(completedProbe);
        }

        return false;
    }

    private static async Task<bool> ProbeDatabaseAsync(Target target, TimeProvider clock)
    {
        // The length, and the code of an SSLRequest:
        // https://www.postgresql.org/docs/current/protocol-message-formats.html
        byte[] sslRequest = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];
        try
        {
            using Socket connection = target.IsUnix
                ? new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
                : new(SocketType.Stream, ProtocolType.Tcp);
            var connectTask = target.IsUnix
                ? connection.ConnectAsync(new UnixDomainSocketEndPoint(target.SocketPath))
                : connection.ConnectAsync(target.Host, target.Port);
            await WaitAsync(connectTask, s_connectTimeout, SelectMode.SelectWrite).ConfigureAwait(false);
            await connection.SendAsync(sslRequest).ConfigureAwait(false);
            // Peek leaves the response in the socket, where Poll can see it after a timeout.
            var response = new byte[1];
            var receiveTask = connection.ReceiveAsync(response, SocketFlags.Peek);
            await WaitAsync(receiveTask, s_databaseTimeout, SelectMode.SelectRead).ConfigureAwait(false);
            return await connection.ReceiveAsync(response).ConfigureAwait(false) == 1;

            async Task WaitAsync(Task step, TimeSpan timeout, SelectMode readyMode)
            {
                try
                {
                    await step.WaitAsync(timeout, clock).ConfigureAwait(false);
                }
                catch (TimeoutException) when (connection.Poll(TimeSpan.Zero, readyMode))
                {
                    // The socket is ready, so this process is late, not the database.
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
