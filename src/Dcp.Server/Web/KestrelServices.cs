using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Web;

/// <summary>
/// The services that Kestrel registers for itself in a web host. Its TLS needs some of them, which cannot be created in
/// another way. The page needs nothing else of the host.
/// </summary>
internal sealed class KestrelServices : IWebHostBuilder
{
    private readonly ServiceCollection _services = new();

    private KestrelServices() { }

    internal static ServiceProvider CreateProvider(ILoggerFactory loggerFactory)
    {
        KestrelServices builder = new();
        builder._services.AddMetrics();
        builder._services.AddSingleton(loggerFactory);
        builder.UseKestrelCore();
        return builder._services.BuildServiceProvider();
    }

    public IWebHostBuilder ConfigureServices(Action<IServiceCollection> configureServices)
    {
        configureServices(_services);
        return this;
    }

    public IWebHostBuilder ConfigureServices(Action<WebHostBuilderContext, IServiceCollection> configureServices)
    {
        configureServices(new WebHostBuilderContext(), _services);
        return this;
    }

    public IWebHostBuilder ConfigureAppConfiguration(
        Action<WebHostBuilderContext, IConfigurationBuilder> configureDelegate
    ) => this;

    public string? GetSetting(string key) => null;

    public IWebHostBuilder UseSetting(string key, string? value) => this;

#pragma warning disable ASPDEPR008 // The interface still uses the obsolete type.
    public IWebHost Build() => throw new NotSupportedException("Only the service registrations are used.");
#pragma warning restore ASPDEPR008
}
