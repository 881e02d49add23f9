using Dcp.Workload.Database;

namespace Dcp.SystemTests.Support;

/// <summary>
/// The distribution's HAProxy, with a test's configuration. It is the reference for dcp's load balancing.
/// </summary>
public sealed class HaproxyProcess : IAsyncDisposable
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(5);

    private readonly GuardedProcess _process;
    private readonly LogFile _log;

    private HaproxyProcess(GuardedProcess process, LogFile log)
    {
        _process = process;
        _log = log;
    }

    /// <summary>
    /// HAProxy's output, which includes its log if <c>global</c> has <c>log stdout format raw daemon</c>.
    /// </summary>
    public string Log => _log.Text;

    /// <summary>Starts it and waits until it listens.</summary>
    /// <param name="port">Any port that the configuration binds.</param>
    public static async Task<HaproxyProcess> StartAsync(string configText, int port)
    {
        Prerequisites.RequirePackages("haproxy");
        var directory = GuardedProcess.CreateDirectory("dcp-test-haproxy-");
        var path = Path.Combine(directory, "haproxy.cfg");
        await File.WriteAllTextAsync(path, configText + "\n");
        LogFile log = new(directory);
        HaproxyProcess haproxy = new(
            await GuardedProcess.StartAsync(
                directory,
                null,
                "TERM",
                s_stopTimeout,
                ["/usr/sbin/haproxy", "-f", path, "-db"]
            ),
            log
        );
        try
        {
            await haproxy.WaitUntilListeningAsync(port);
            return haproxy;
        }
        catch
        {
            await haproxy.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _log.Dispose();
    }

    private Task WaitUntilListeningAsync(int port) =>
        Eventually.TrueAsync(
            () =>
            {
                Assert.False(_process.HasExited, $"HAProxy ended. Its log:\n{Log}");
                return Ports.IsListeningAsync(port);
            },
            () => Log,
            seconds: 30
        );
}
