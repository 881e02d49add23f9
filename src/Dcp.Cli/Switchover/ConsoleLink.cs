using System.Net.Sockets;
using Dcp.Cli.Admin;
using Dcp.Client;
using Dcp.Terminal;

namespace Dcp.Cli.Switchover;

/// <summary>The connection to one console, which is opened again after a failure. Used by one task at a time.</summary>
internal sealed class ConsoleLink(SimpleQuerySettings settings) : IDisposable
{
    /// <summary>The time for a response, beyond a command's own wait. It covers an old process's eviction.</summary>
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(15);

    private SimpleQueryClient? _client;

    internal SimpleQuerySettings Settings => settings;

    /// <summary>The console passes each command on to all nodes of its cluster.</summary>
    internal bool IsForCluster { get; set; }

    /// <summary>As <see cref="QueryAsync"/>, on all the instances behind this console.</summary>
    internal Task<List<Dictionary<string, string>>> RunAsync(
        string command,
        TimeSpan wait,
        CancellationToken interruption
    ) => QueryAsync(IsForCluster ? $"{command} CLUSTER" : command, wait, interruption);

    /// <param name="wait">The time for which the command itself may wait.</param>
    /// <exception cref="ExternalFailureException">The command has failed, or its outcome is unknown.</exception>
    internal async Task<List<Dictionary<string, string>>> QueryAsync(
        string command,
        TimeSpan wait,
        CancellationToken interruption
    )
    {
        _client ??= await ConsoleLogin.ConnectAsync(settings, interruption);
        try
        {
            var result = await ConsoleQuery
                .RunAsync(_client, command, interruption)
                .WaitAsync(wait + s_responseTimeout, CancellationToken.None);
            return result.RowsByColumn();
        }
        catch (ServerErrorException e)
        {
            throw new ExternalFailureException(
                $"{settings.DisplayName}: {e.Message}{(e.Detail is null ? "" : $" ({e.Detail})")}",
                e
            );
        }
        catch (Exception e) when (e is IOException or SocketException or TimeoutException or OperationCanceledException)
        {
            Dispose();
            throw new ExternalFailureException($"{settings.DisplayName} has not answered {command}: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        _client = null;
    }
}
