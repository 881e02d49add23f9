using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Dcp.Workload.Database;

/// <summary>
/// A secure three-node CockroachDB cluster with its own certificates, an administrator <c>me</c> and an unprivileged
/// user <c>pgb</c>. It follows CockroachDB's documentation for a local secure cluster. Each node is a guarded process
/// with its own directory. This has never run against a real <c>cockroach</c>; the tests substitute a script.
/// </summary>
public sealed class ScratchCockroach : IWorkloadDatabase
{
    private const string Database = "defaultdb";
    private const string CertificatesReadyFile = "certified";

    /// <summary>A node may reject <c>cockroach init</c> for a while after its port opens.</summary>
    private const int InitAttempts = 20;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan InitRetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly CockroachProgram _program;
    private readonly CockroachPlan _plan = CockroachPlan.Create();
    private readonly List<GuardedProcess> _nodes = [];
    private readonly string _userPassword = NewPassword();
    private readonly string _adminPassword = NewPassword();

    private ScratchCockroach(string program) => _program = new CockroachProgram(program);

    public string Version { get; private set; } = "";

    public int Port => _plan.SqlPort;

    /// <summary>Each node's address for its web console, metrics and health check.</summary>
    public IReadOnlyList<Uri> HttpUris => [.. CockroachPlan.Addresses.Select((_, node) => _plan.HttpUri(node))];

    public string UserUri => CreateUri("pgb", _userPassword, CockroachPlan.Addresses);

    public string AdminUri => CreateUri("me", _adminPassword, [CockroachPlan.Addresses[0]]);

    public IReadOnlyList<int> Pids => [.. _nodes.Select(node => node.Pid)];

    int? IWorkloadDatabase.Pid => null;

    private string FirstNodeDirectory => _nodes[0].Directory;

    /// <param name="program">Path of <c>cockroach</c>.</param>
    /// <exception cref="DatabaseUnavailableException">
    /// The cluster did not start. The message includes the last lines of its log.
    /// </exception>
    public static async Task<ScratchCockroach> StartAsync(string program, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ScratchCockroach cluster = new(Path.GetFullPath(program));
        try
        {
            await cluster.StartNodesAsync(cancellation);
            await cluster.InitAsync(cancellation);
            foreach (var node in cluster._nodes)
                await WaitUntilAsync(
                    node,
                    () => File.Exists(Path.Combine(node.Directory, CockroachPlan.UrlFile)),
                    cancellation
                );
            await CockroachReplicas.WaitAsync(cluster.HttpUris, cancellation);
            await cluster.CreateUsersAsync(cancellation);
            var buildTag = await cluster._program.RunAsync(
                cluster.FirstNodeDirectory,
                ["version", "--build-tag"],
                cancellation
            );
            cluster.Version = $"CockroachDB {buildTag.Trim()}, {cluster._nodes.Count} nodes";
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops all nodes at once, because the last two could not drain anyway.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private static string NewPassword() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    /// <summary>The first node generates the certificates for all of them.</summary>
    private async Task StartNodesAsync(CancellationToken cancellation)
    {
        const string execScript = "exec \"$@\"";
        var firstNodeScript = $"set -e\n{CockroachPlan.CertificateScript}\ntouch {CertificatesReadyFile}\n{execScript}";
        await StartNodeAsync(firstNodeScript, CockroachPlan.CertificateDirectory);
        await WaitUntilAsync(
            _nodes[0],
            () => File.Exists(Path.Combine(FirstNodeDirectory, CertificatesReadyFile)),
            cancellation
        );
        while (_nodes.Count < CockroachPlan.Addresses.Count)
            await StartNodeAsync(execScript, Path.Combine(FirstNodeDirectory, CockroachPlan.CertificateDirectory));
        for (var node = 0; node < _nodes.Count; node++)
        {
            var address = CockroachPlan.Addresses[node];
            await WaitUntilAsync(_nodes[node], () => IsListening(address), cancellation);
        }
    }

    private async Task StartNodeAsync(string script, string certificateDirectory)
    {
        string[] command =
        [
            "sh",
            "-c",
            script,
            "dcp-cockroach",
            _program.Path,
            .. _plan.StartArguments(_nodes.Count, certificateDirectory),
        ];

        // A scratch cluster should not send telemetry.
        Dictionary<string, string> environment = new() { ["COCKROACH_SKIP_ENABLING_DIAGNOSTIC_REPORTING"] = "true" };
        _nodes.Add(
            await GuardedProcess.StartAsync(
                GuardedProcess.CreateDirectory("dcp-crdb-"),
                owner: null,
                "TERM",
                StopTimeout,
                command,
                environment
            )
        );
    }

    private async Task InitAsync(CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var (exitCode, _, error) = await _program.TryRunAsync(
                FirstNodeDirectory,
                _plan.InitArguments(),
                cancellation
            );

            // An earlier attempt may have succeeded even though its response was lost.
            if (exitCode == 0 || error.Contains("already been initialized", StringComparison.Ordinal))
                return;
            if (attempt == InitAttempts || _nodes.Exists(node => node.HasExited))
                throw new DatabaseUnavailableException($"cockroach init failed: {error}");
            await Task.Delay(InitRetryDelay, cancellation);
        }
    }

    private static async Task WaitUntilAsync(GuardedProcess node, Func<bool> condition, CancellationToken cancellation)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (node.HasExited)
            {
                var log = await node.WaitForExitAsync(cancellation);
                throw new DatabaseUnavailableException($"CockroachDB exited during startup:\n{log}");
            }

            if (Stopwatch.GetElapsedTime(startedAt) > StartTimeout)
                throw new DatabaseUnavailableException(
                    $"CockroachDB was not ready after {StartTimeout.TotalSeconds:0} s."
                );
            await Task.Delay(PollInterval, cancellation);
        }
    }

    private bool IsListening(string address)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(new IPEndPoint(IPAddress.Parse(address), Port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task CreateUsersAsync(CancellationToken cancellation)
    {
        // Pass the passwords in a file, because any user can read a command line.
        var sql = $"""
            CREATE ROLE me WITH LOGIN PASSWORD '{_adminPassword}';
            GRANT admin TO me;
            CREATE ROLE pgb WITH LOGIN PASSWORD '{_userPassword}';
            GRANT ALL ON DATABASE {Database} TO pgb;
            """;
        await File.WriteAllTextAsync(Path.Combine(FirstNodeDirectory, "users.sql"), sql, cancellation);
        await _program.RunAsync(FirstNodeDirectory, _plan.SqlArguments("users.sql"), cancellation);
    }

    private string CreateUri(string user, string password, IReadOnlyList<string> hosts)
    {
        var caFile = Uri.EscapeDataString(
            Path.Combine(FirstNodeDirectory, CockroachPlan.CertificateDirectory, "ca.crt")
        );
        var loadBalancing = hosts.Count > 1 ? "&load_balance_hosts=random" : "";
        return $"postgresql:///{Database}?user={user}&password={password}&host={string.Join(',', hosts)}&port={Port}&sslmode=verify-full&sslrootcert={caFile}{loadBalancing}";
    }
}
