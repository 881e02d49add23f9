using System.Net;
using System.Net.Sockets;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Support;

/// <summary>
/// A dcp on one of <see cref="ClusterHosts"/>, reached through its Unix socket, which works across network namespaces.
/// </summary>
public sealed class ClusterPooler : IAsyncDisposable
{
    private const int Port = 6432;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly GuardedProcess _process;
    private readonly string _nodeName;

    private ClusterPooler(GuardedProcess process, string name)
    {
        _process = process;
        _nodeName = name;
    }

    public string Directory => _process.Directory;

    public EndPoint EndPoint => new UnixDomainSocketEndPoint(Path.Combine(Directory, ".s.PGSQL.6432"));

    public int Pid => _process.Pid;

    public string Log => File.ReadAllText(Path.Combine(Directory, "log"));

    /// <param name="hosts">Null: on this machine itself.</param>
    /// <param name="program">A dcp of another version.</param>
    public static async Task<ClusterPooler> StartAsync(
        ClusterHosts? hosts,
        int node,
        PoolerConfig config,
        string clusterSection,
        string? program = null
    )
    {
        var directory = GuardedProcess.CreateDirectory("dcp-test-node-");
        config.ExtraSections = clusterSection;

        // On this machine itself, another program may have the port.
        if (hosts is null)
            config.Settings["listen_addr"] = "";
        await config.WriteAsync(directory, Port);
        string[] serveCommand =
        [
            program ?? await DcpBinary.GetPathAsync(),
            "serve",
            Path.Combine(directory, "pooler.ini"),
        ];
        var process = await GuardedProcess.StartAsync(
            directory,
            null,
            "TERM",
            TimeSpan.FromSeconds(10),
            [.. hosts?.GetCommandPrefix(node) ?? [], .. serveCommand]
        );
        ClusterPooler pooler = new(process, $"ha{node}");
        await Eventually.TrueAsync(
            () => process.HasExited || File.Exists(Path.Combine(directory, ".s.PGSQL.6432")),
            seconds: (int)s_timeout.TotalSeconds
        );
        Assert.False(process.HasExited, $"{pooler._nodeName} does not start");
        return pooler;
    }

    /// <summary>Writes the file again, for a following RELOAD.</summary>
    public Task RewriteAsync(PoolerConfig config, string clusterSection)
    {
        config.ExtraSections = clusterSection;
        return config.WriteAsync(Directory, Port);
    }

    public async Task<NpgsqlConnection> ConnectAsync(string database, string user = Users.Trust)
    {
        NpgsqlConnection connection = new(
            new NpgsqlConnectionStringBuilder
            {
                Host = Directory,
                Port = Port,
                Database = database,
                Username = user,
                Pooling = false,
                NoResetOnClose = true,
                CommandTimeout = 60,
                Timeout = 60,
            }.ConnectionString
        );
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Runs a console command. Rows are lines, and columns are separated by <c>|</c>.</summary>
    public Task<ToolResult> ConsoleAsync(string command) =>
        PoolerConsole.QueryAsync(new UnixDomainSocketEndPoint($"{Directory}/.s.PGSQL.{Port}"), command);

    /// <summary>Waits until the console's response satisfies the condition; a failure has the last response.</summary>
    public Task WaitForConsoleAsync(string command, Predicate<string> condition) =>
        Eventually.MatchAsync(
            () => ConsoleAsync(command),
            result => condition(result.Output),
            () => $"{_nodeName}, {command}\n{Log}",
            (int)s_timeout.TotalSeconds
        );

    /// <summary>Waits until the log holds the text.</summary>
    public Task WaitForLogAsync(string text) =>
        Eventually.TrueAsync(
            () => Log.Contains(text, StringComparison.Ordinal),
            () => $"{_nodeName} has not logged '{text}':\n{Log}",
            (int)s_timeout.TotalSeconds
        );

    /// <summary>Kills it as a crash does.</summary>
    public async Task KillAsync()
    {
        Signals.Send(Pid, Signals.Kill);
        await _process.WaitForExitAsync(CancellationToken.None);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
