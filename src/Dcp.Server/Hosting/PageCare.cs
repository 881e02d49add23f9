using Dcp.Server.Admin;
using Dcp.Server.Metrics;
using Dcp.Server.Web;

namespace Dcp.Server.Hosting;

/// <summary>
/// Keeps the web page as the configuration has it. A reload may open, move or close it, and an address that is not
/// available is tried again until it is. Any thread.
/// </summary>
internal sealed class PageCare(IPoolerControl control, TimeProvider clock)
{
    /// <summary>The page's name in the list of problems.</summary>
    private const string Subject = "[web]";

    /// <summary>Only one caller at a time opens or closes the page.</summary>
    private readonly OneByOne _turn = new();
    private bool _isOn;
    private WebServer? _page;

    private PoolerLog Log => control.Host.Log;

    /// <summary>Opens the page, if it is configured, and follows the configuration from now on.</summary>
    /// <param name="isRequired">Throw if the page cannot be opened. Otherwise it is tried again.</param>
    /// <exception cref="IOException">A required page cannot be opened.</exception>
    internal Task StartAsync(bool isRequired) =>
        _turn.RunAsync(() =>
        {
            _isOn = true;
            return ApplyAsync(isRequired);
        });

    /// <summary>Applies a changed configuration.</summary>
    internal Task ConfigureAsync() => _turn.RunAsync(() => ApplyAsync(isRequired: false));

    /// <summary>Opens the page if that has failed before.</summary>
    internal Task MendAsync() => Log.Problems.Has(ProblemKind.Listen, Subject) ? ConfigureAsync() : Task.CompletedTask;

    /// <summary>Closes the page, which stays closed until <see cref="StartAsync"/>.</summary>
    internal Task StopAsync() =>
        _turn.RunAsync(() =>
        {
            _isOn = false;
            return CloseAsync();
        });

    private async Task ApplyAsync(bool isRequired)
    {
        var wanted = control.Host.Catalog.Config.Web;
        if (!_isOn || control.IsShuttingDown || (wanted is not null && _page?.TryReload(wanted) == true))
            return;
        await CloseAsync();
        try
        {
            if (wanted is not null)
                _page = await WebServer.StartAsync(control, wanted, clock);
            _ = Log.Problems.End(ProblemKind.Listen, Subject);
        }
        catch (IOException exception) when (!isRequired)
        {
            if (Log.Problems.Add(ProblemKind.Listen, Subject, exception.Message))
                Log.Warn($"{exception.Message}; retrying every second");
        }
    }

    private async Task CloseAsync()
    {
        if (_page is { } page)
            await page.DisposeAsync();
        _page = null;
    }
}
