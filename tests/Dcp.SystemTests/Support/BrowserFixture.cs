using PuppeteerSharp;

namespace Dcp.SystemTests.Support;

/// <summary>
/// The distribution's Chromium, started once for the pages of a test class. Each page has a context of its own, with no
/// cookies and no storage of others.
/// </summary>
public sealed class BrowserFixture : IAsyncLifetime
{
    private const string ChromiumPath = "/usr/bin/chromium";

    // Generous, because the test machine may be busy.
    private const int TimeoutMs = 180_000;

    /// <summary>
    /// Polls page conditions at an interval. By default the browser renders frames only to check them.
    /// </summary>
    public static WaitForFunctionOptions WaitOptions { get; } = new() { Timeout = TimeoutMs, PollingInterval = 50 };

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-browser-").FullName;
    private IBrowser? _browser;

    public async ValueTask InitializeAsync()
    {
        // A fixture cannot skip its tests, so OpenPageAsync does.
        if (!Prerequisites.IsInstalled("chromium"))
            return;
        _browser = await Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = ChromiumPath,
                Timeout = TimeoutMs,
                ProtocolTimeout = TimeoutMs,
                Headless = true,
                UserDataDir = Path.Combine(_directory, "profile"),
                Args =
                [
                    "--no-sandbox",
                    "--disable-gpu",
                    "--no-first-run",
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--disable-sync",
                    // Browsers trust loopback addresses, and treat a name without HTTPS differently.
                    "--host-resolver-rules=\"MAP example.com 127.0.0.1, MAP example.org 127.0.0.1\"",
                    "--no-proxy-server",
                ],
            }
        );
    }

    /// <summary>An empty page; its test closes it with its context.</summary>
    public async Task<IPage> OpenPageAsync()
    {
        Prerequisites.RequirePackages("chromium", "fonts-liberation");
        var context = await _browser!.CreateBrowserContextAsync();
        var page = await context.NewPageAsync();
        page.DefaultNavigationTimeout = page.DefaultTimeout = TimeoutMs;
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}
