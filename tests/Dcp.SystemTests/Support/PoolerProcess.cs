using System.Net;
using System.Net.Sockets;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Support;

/// <summary>
/// A running pooler, dcp or PgBouncer: see <see cref="DcpProcess"/> and <see cref="PgBouncerProcess"/>.
/// </summary>
public sealed class PoolerProcess : IAsyncDisposable
{
    // Bounds for what never comes: a busy machine takes its time, and no test waits for longer than it has to.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The exit code of a process that aborted because of a bug: 128 and SIGABRT.</summary>
    private const int AbortExitCode = 134;

    private readonly GuardedProcess _process;
    private readonly LogFile _log;

    private PoolerProcess(GuardedProcess process, LogFile log, int port)
    {
        _process = process;
        _log = log;
        Port = port;
    }

    public int Port { get; }

    /// <summary>The test hides state from dcp on purpose. Otherwise a finding of its audit fails the test.</summary>
    public bool ExpectsFindings { get; set; }

    private bool _isDisposed;

    public int Pid => _process.Pid;

    /// <summary>Holds the Unix socket, <c>pooler.ini</c> and <c>userlist.txt</c>.</summary>
    public string Directory => _process.Directory;

    /// <summary>
    /// All that it has written to stdout and stderr; also after its end. A line may come later than the response to
    /// which it belongs: see <see cref="WaitForLogAsync"/>.
    /// </summary>
    public string Log => _log.Text;

    public bool HasExited => _process.HasExited;

    /// <param name="command">Program and arguments, given the directory.</param>
    internal static async Task<PoolerProcess> StartAsync(
        PoolerConfig config,
        int? port,
        Func<string, IEnumerable<string>> command
    )
    {
        // PgBouncer refuses to run as root, and what holds for one is tried on the other.
        var account = UnixAccount.ForDatabase();
        var directory = GuardedProcess.CreateDirectory("dcp-test-pooler-");
        var listen = port ?? Ports.Reserve();
        await config.WriteAsync(directory, listen);
        LogFile log = new(directory);
        string[] words = [.. command(directory)];
        // TERM would wait for clients that a test has left.
        var process = await GuardedProcess.StartAsync(directory, account, "QUIT", StopTimeout, words);
        PoolerProcess pooler = new(process, log, listen);
        try
        {
            // The port of one that takes over is open already. It may be refused and end, which is for its test to see.
            var takesOver = words.Contains("-R");
            if (!takesOver || port is null)
                await pooler.WaitUntilListeningAsync();

            // Its Unix socket and its frontends come after that.
            if (!takesOver)
                await pooler.WaitUntilUpAsync();
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Writes the files again, for a following RELOAD.</summary>
    public Task RewriteAsync(PoolerConfig config) => config.WriteAsync(Directory, Port);

    public Task<NpgsqlConnection> ConnectAsync(
        string database = "app",
        string user = Users.Trust,
        string password = Users.Password
    ) => Connections.OpenAsync(Port, database, user, password);

    /// <summary>A conninfo string for psql.</summary>
    public string Conninfo(string database = "app", string user = Users.Trust) =>
        $"host=127.0.0.1 port={Port} dbname={database} user={user} sslmode=disable";

    /// <summary>
    /// Runs a console command as an administrator. Rows are lines, and columns are separated by <c>|</c>.
    /// </summary>
    public Task<ToolResult> ConsoleAsync(string command) =>
        PoolerConsole.QueryAsync(new IPEndPoint(IPAddress.Loopback, Port), command);

    /// <summary>
    /// Asks the console again and again, for half a minute at the most, until its response is as wanted.
    /// </summary>
    public async Task WaitForConsoleAsync(string command, Predicate<string> condition)
    {
        var last = "";
        for (var i = 0; i < 300; i++)
        {
            last = (await ConsoleAsync(command)).EnsureSuccess().Output;
            if (condition(last))
                return;
            await Task.Delay(100, TestContext.Current.CancellationToken);
        }

        Assert.Fail($"{last}\n{Log}");
    }

    /// <summary>
    /// Waits until a server of this database is idle. After a client has its response, dcp may still ask or clean its
    /// server, and would open another one for the next request.
    /// </summary>
    public Task WaitUntilIdleAsync(string database = "app") =>
        WaitForConsoleAsync("SHOW SERVERS", servers =>
            servers.Contains($"|{database}|none|idle|", StringComparison.Ordinal)
        );

    /// <summary>Writes the files again, and runs a RELOAD that has to succeed.</summary>
    public async Task ReloadAsync(PoolerConfig config)
    {
        await RewriteAsync(config);
        (await ConsoleAsync("RELOAD")).EnsureSuccess();
    }

    public void Signal(int signal) => Signals.Send(Pid, signal);

    /// <summary>Sends the signal and waits for the end.</summary>
    /// <returns>The exit code; 128 + the signal's number for a death by signal.</returns>
    public Task<int> StopAsync(int signal = Signals.Term)
    {
        Signal(signal);
        return WaitForExitAsync();
    }

    public async Task<int> WaitForExitAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(StopTimeout);
        try
        {
            await _process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"The pooler did not end within {StopTimeout}. Its log:\n{Log}");
        }

        Assert.True(_process.ExitCode != AbortExitCode, $"The pooler has aborted. Its log:\n{Log}");
        return _process.ExitCode;
    }

    /// <summary>
    /// Waits until the log holds the text, however long the pooler's clock makes it take, up to two minutes.
    /// </summary>
    public async Task WaitForLogAsync(string text)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(StartTimeout);
        while (!Log.Contains(text, StringComparison.Ordinal))
        {
            Assert.False(limit.IsCancellationRequested, $"'{text}' was not logged. The log:\n{Log}");
            await Task.Delay(20, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        var findings =
            ExpectsFindings || _isDisposed
                ? []
                : Log.Split('\n').Where(line => line.Contains("the audit found", StringComparison.Ordinal)).ToArray();
        _isDisposed = true;
        _log.Dispose();
        Assert.Empty(findings);
    }

    private async Task WaitUntilUpAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(StartTimeout);
        while (!Log.Contains("process up", StringComparison.Ordinal))
        {
            if (_process.HasExited)
                throw new PoolerStartException(_process.ExitCode, Log);
            Assert.False(limit.IsCancellationRequested, $"The pooler is not up after {StartTimeout}. Its log:\n{Log}");
            await Task.Delay(10, CancellationToken.None);
        }
    }

    private async Task WaitUntilListeningAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(StartTimeout);
        while (true)
        {
            if (_process.HasExited)
                throw new PoolerStartException(_process.ExitCode, Log);
            try
            {
                using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync("127.0.0.1", Port, limit.Token);
                return;
            }
            catch (SocketException)
            {
                Assert.False(
                    limit.IsCancellationRequested,
                    $"The pooler does not listen after {StartTimeout}. Its log:\n{Log}"
                );
                await Task.Delay(10, CancellationToken.None);
            }
        }
    }
}
