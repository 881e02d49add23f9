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
    private readonly string[] _command;

    private ClusterPooler(GuardedProcess process, string name, string[] command)
    {
        _process = process;
        _nodeName = name;
        _command = command;
    }

    public string Directory => _process.Directory;

    public EndPoint EndPoint => new UnixDomainSocketEndPoint(Path.Combine(Directory, ".s.PGSQL.6432"));

    public int Pid => _process.Pid;

    public string Log => Path.Combine(Directory, "log") is var path && File.Exists(path) ? File.ReadAllText(path) : "";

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
            .. hosts?.GetCommandPrefix(node) ?? [],
            program ?? await DcpBinary.GetPathAsync(),
            "serve",
            Path.Combine(directory, "pooler.ini"),
        ];
        ClusterPooler pooler = new(await LaunchAsync(directory, serveCommand), $"ha{node}", serveCommand);
        var process = pooler._process;
        await Eventually.TrueAsync(
            () => process.HasExited || File.Exists(Path.Combine(directory, ".s.PGSQL.6432")),
            seconds: (int)s_timeout.TotalSeconds
        );
        Assert.False(process.HasExited, $"{pooler._nodeName} does not start");
        return pooler;
    }

    /// <summary>
    /// Starts a process that takes over. New connections to this one's socket then reach that process.
    /// </summary>
    public async Task<ClusterPooler> RestartOnlineAsync()
    {
        var process = await LaunchAsync(GuardedProcess.CreateDirectory("dcp-test-node-"), [.. _command, "-R"]);
        ClusterPooler successor = new(process, _nodeName, _command);
        await successor.WaitForLogAsync("takeover: accepting clients");
        return successor;
    }

    private static Task<GuardedProcess> LaunchAsync(string directory, string[] command) =>
        GuardedProcess.StartAsync(directory, null, "TERM", TimeSpan.FromSeconds(10), command);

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
