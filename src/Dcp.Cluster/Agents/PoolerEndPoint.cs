using System.Net.Sockets;
using Dcp.Client;
using Dcp.Cluster.Pacemaker;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Cluster.Agents;

/// <summary>The console of a host's own dcp on its Unix socket, where dcp's own user needs no password.</summary>
/// <param name="socketPath">Path of the socket.</param>
internal sealed class PoolerEndPoint(string socketPath)
{
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(100);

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
        RunCommandAsync(() => command, timeout, ignoreNotRunning);

    /// <summary>Runs a command whose text depends on the time of each attempt.</summary>
    internal Task<string?> RunCommandAsync(Func<string> getCommand, TimeSpan timeout, bool ignoreNotRunning = false) =>
        RunOnConsoleAsync(
            "dcp",
            (client, cancellation) => client.QueryAsync(getCommand(), cancellation),
            timeout,
            ignoreNotRunning
        );

    /// <summary>Checks that dcp responds, and queries its loaded configuration and problems.</summary>
    internal async Task<(ServedConfig? Served, string? Problem)> MonitorAsync(TimeSpan timeout)
    {
        ServedConfig? servedConfig = null;
        var problem = await RunOnConsoleAsync(
            ClusterMonitorLogin.ApplicationName,
            QueryServedConfigAsync,
            timeout,
            false
        );
        return (servedConfig, problem);

        async Task QueryServedConfigAsync(SimpleQueryClient client, CancellationToken cancellation)
        {
            try
            {
                servedConfig = ServedConfig.From((await client.QueryAsync(ServedConfig.Query, cancellation)).Rows);
                if (servedConfig is null)
                    return;
                var problems = await client.QueryAsync("SHOW PROBLEMS", cancellation);
                servedConfig = servedConfig with { Problems = problems.RowsByColumn().ConvertAll(ToProblem) };
            }
            catch (ServerErrorException e) when (!IsDisconnect(e))
            {
                // An error response also shows that dcp is alive.
            }
        }
    }

    /// <summary>
    /// Begins a graceful shutdown that ends within Pacemaker's timeout, and returns its times. Null if dcp has not
    /// answered. The running process is asked for its settings, because the file may have been edited since.
    /// </summary>
    internal async Task<PoolerStop?> BeginShutdownAsync(TimeSpan stopTimeout, TimeSpan responseTimeout)
    {
        PoolerStop? stop = null;
        return await RunOnConsoleAsync("dcp", ShutDownAsync, responseTimeout, false) is null ? stop : null;

        async Task ShutDownAsync(SimpleQueryClient client, CancellationToken cancellation)
        {
            var settings = (await client.QueryAsync("SHOW CONFIG", cancellation))
                .RowsByColumn()
                .Where(row => row["key"] is "shutdown_notice" or "shutdown_timeout")
                .Aggregate(SettingsTable.Defaults, (all, row) =>
                    SettingsTable.Set(all, row["key"], row["value"]).Settings
                );
            stop = PoolerStop.For(settings).FitInto(stopTimeout);
            if (stop.Notice < settings.ShutdownNotice)
                await client.QueryAsync($"SET shutdown_notice = {(int)stop.Notice.TotalSeconds}", cancellation);
            await client.QueryAsync("SHUTDOWN WAIT_FOR_SERVERS", cancellation);
        }
    }

    private static bool IsDisconnect(Exception e) =>
        e is IOException or ServerErrorException { SqlState: SqlState.AdminShutdown };

    /// <summary>
    /// During an online restart, the old process refuses commands, and then closes its consoles. Neither is a failure,
    /// because a later connection reaches the new process.
    /// </summary>
    private static async Task RunAcrossRestartAsync(
        SimpleQuerySettings settings,
        Func<SimpleQueryClient, CancellationToken, Task> action,
        CancellationToken cancellation
    )
    {
        for (var wasDisconnected = false; ; )
        {
            try
            {
                using var client = await SimpleQueryClient.ConnectAsync(settings, cancellation);
                await action(client, cancellation);
                return;
            }
            catch (ServerErrorException e) when (e.Message == CommandTable.HandedOverMessage)
            {
                await Task.Delay(s_retryDelay, cancellation);
            }
            catch (Exception e) when (IsDisconnect(e) && !wasDisconnected)
            {
                wasDisconnected = true;
            }
        }
    }

    private static NodeProblem ToProblem(Dictionary<string, string> row) =>
        new(row["severity"], row["kind"], row["subject"], row["summary"], row["remedy"]);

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
            await RunAcrossRestartAsync(settings, action, timeoutSource.Token);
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
}
