using Dcp.Server.Admin;
using Dcp.Server.Takeover;
using Dcp.Server.Telemetry;
using Dcp.Server.Web;

namespace Dcp.Server.Hosting;

/// <summary>
/// Keeps the web server in line with the configuration. A reload may open, move or close it, and an address that is not
/// available is tried again until it is. Any thread.
/// </summary>
internal sealed class WebServerManager(IPoolerControl control, TimeProvider clock)
{
    /// <summary>The page's name in the list of problems.</summary>
    private const string ProblemSubject = "[web]";

    /// <summary>Only one caller at a time opens or closes the page.</summary>
    private readonly SerialQueue _queue = new();
    private bool _isStarted;
    private WebServer? _server;

    private PoolerLog Log => control.Host.Log;

    /// <summary>Opens the page, if it is configured, and follows the configuration from now on.</summary>
    /// <param name="isRequired">Throw if the page cannot be opened. Otherwise it is tried again.</param>
    /// <exception cref="IOException">A required page cannot be opened.</exception>
    internal Task StartAsync(bool isRequired) =>
        _queue.RunAsync(() =>
        {
            _isStarted = true;
            return ApplyAsync(isRequired);
        });

    /// <summary>Applies a changed configuration.</summary>
    internal Task ConfigureAsync() => _queue.RunAsync(() => ApplyAsync(isRequired: false));

    /// <summary>Opens the page if that has failed before.</summary>
    internal Task RepairAsync() =>
        Log.Problems.IsActive(ProblemKind.Listen, ProblemSubject) ? ConfigureAsync() : Task.CompletedTask;

    /// <summary>Closes the page, which stays closed until <see cref="StartAsync"/>.</summary>
    internal Task StopAsync() =>
        _queue.RunAsync(() =>
        {
            _isStarted = false;
            return CloseAsync();
        });

    private async Task ApplyAsync(bool isRequired)
    {
        var webConfig = control.Host.Registry.Config.Web;
        if (!_isStarted || control.IsShuttingDown || (webConfig is not null && _server?.TryReload(webConfig) == true))
            return;
        await CloseAsync();
        try
        {
            if (webConfig is not null)
                _server = await WebServer.StartAsync(control, webConfig, clock);
            _ = Log.Problems.Resolve(ProblemKind.Listen, ProblemSubject);
        }
        catch (IOException exception) when (!isRequired)
        {
            var problem = ListenFailures.CreateProblem(ProblemSubject, exception.Message);
            if (Log.Problems.Add(problem with { Severity = Severity.Warning }))
                Log.Warn($"{exception.Message}; retrying every second");
        }
    }

    private async Task CloseAsync()
    {
        if (_server is { } server)
            await server.DisposeAsync();
        _server = null;
    }
}
