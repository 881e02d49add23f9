using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Dcp.Net.Tls;
using Dcp.Server.Admin;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Dcp.Server.Web;

/// <summary>
/// The web page on Kestrel, without hosting, routing or dependency injection. So it starts quickly, ignores environment
/// variables, and shares no thread with the reactors. All resources that clients can use have a limit here. Any thread.
/// </summary>
internal sealed class WebServer : IAsyncDisposable
{
    /// <summary>Longest body, in bytes, far above the needs of any request. A longer one is read and refused.</summary>
    private const int MaxBodySize = 1024 * 1024;
    private const int MaxHeadersSize = 16 * 1024;
    private const int MaxHeaderCount = 60;

    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly IPoolerControl _control;
    private readonly WebConfig _config;
    private readonly WebApplication _application;
    private readonly KestrelServer _kestrel;
    private readonly WebLog _log;
    private readonly ProxyHeaderSkipper _proxyHeaderSkipper;
    private readonly ServiceProvider? _services;
    private volatile SslStreamCertificateContext? _certificate;

    private WebServer(
        IPoolerControl control,
        WebConfig config,
        TimeProvider clock,
        SslStreamCertificateContext? certificate,
        IReadOnlyList<EndPoint> endPoints
    )
    {
        _control = control;
        _config = config;
        _certificate = certificate;
        _application = new WebApplication(control, clock, needsLogin: config.Users.Count > 0);
        _log = new WebLog(control.Host.Log, clock);
        _proxyHeaderSkipper = new ProxyHeaderSkipper(control, clock, s_requestTimeout);
        _services = certificate is null ? null : KestrelServices.CreateProvider(_log);
        KestrelServerOptions options = new()
        {
            AddServerHeader = false,
            AllowSynchronousIO = false,
            ApplicationServices = _services ?? (IServiceProvider)_log,
        };
        var limits = options.Limits;
        limits.MaxConcurrentConnections = limits.MaxConcurrentUpgradedConnections = config.MaxConnections;
        limits.MaxRequestBodySize = MaxBodySize;
        limits.MaxRequestBufferSize = 2 * MaxHeadersSize;
        limits.MaxRequestHeadersTotalSize = MaxHeadersSize;
        limits.MaxRequestHeaderCount = MaxHeaderCount;
        limits.RequestHeadersTimeout = s_requestTimeout;
        limits.KeepAliveTimeout = s_requestTimeout * 2;
        limits.Http2.MaxStreamsPerConnection = 20;
        foreach (var endPoint in endPoints)
            options.Listen(endPoint, ConfigureListener);
        _kestrel = new KestrelServer(
            Options.Create(options),
            new SocketTransportFactory(Options.Create(new SocketTransportOptions()), _log),
            _log
        );
    }

    /// <summary>The addresses of the page.</summary>
    internal IEnumerable<string> Addresses => _kestrel.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    /// <summary>Starts the web server.</summary>
    /// <exception cref="IOException">An address is not available, or a certificate is invalid.</exception>
    internal static async Task<WebServer> StartAsync(IPoolerControl control, WebConfig config, TimeProvider clock)
    {
        SslStreamCertificateContext? certificate = null;
        if (config.HasTls)
        {
            var loadResult = LoadCertificate(config);
            certificate = loadResult.Value
                ?? throw new IOException(string.Join('\n', loadResult.Problems.Select(problem => $"[web]: {problem}")));
        }

        WebServer? server = null;
        try
        {
            server = new(
                control,
                config,
                clock,
                certificate,
                await ResolveEndPointsAsync(config).ConfigureAwait(false)
            );
            await server._kestrel.StartAsync(server._application, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            if (server is not null)
                await server.DisposeAsync().ConfigureAwait(false);
            throw new IOException(
                $"[web]: cannot listen on {string.Join(", ", config.ListenAddresses)}: {exception.Message}",
                exception
            );
        }

        foreach (var address in server.Addresses)
            control.Host.Log.Listening($"{address} (web)");
        return server;
    }

    /// <summary>
    /// Applies a changed configuration, such as a renewed certificate. False if the server has to restart, because its
    /// addresses, connection limit, or use of logins or TLS has changed.
    /// </summary>
    internal bool TryReload(WebConfig config)
    {
        if (_config.Users.Count > 0 && config.Users.Count == 0)
            _control.Host.Log.Warn(
                "[web]: the last user or token was removed, so anyone who can connect may read the dashboard"
            );
        if (
            !config.ListenAddresses.SequenceEqual(_config.ListenAddresses)
            || config.MaxConnections != _config.MaxConnections
            || config.HasTls != _config.HasTls
            || config.Users.Count > 0 != _config.Users.Count > 0
        )
            return false;
        if (_certificate is null)
            return true;
        var loadResult = LoadCertificate(config);
        if (loadResult.Value is { } certificate)
            _certificate = certificate;
        foreach (var problem in loadResult.Problems)
            _control.Host.Log.Error($"[web]: {problem}");
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync().ConfigureAwait(false);
        using CancellationTokenSource timeout = new(s_shutdownTimeout);
        try
        {
            await _kestrel.StopAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Clients that are still reading are disconnected.
        }

        _kestrel.Dispose();
        _application.Dispose();
        if (_services is not null)
            await _services.DisposeAsync().ConfigureAwait(false);
        _log.Dispose();
    }

    private static TlsLoadResult<SslStreamCertificateContext> LoadCertificate(WebConfig config) =>
        new TlsFiles
        {
            CertificateFile = config.TlsCertFile,
            KeyFile = config.TlsKeyFile.Length > 0 ? config.TlsKeyFile : null,
        }.LoadCertificate();

    private void ConfigureListener(ListenOptions options)
    {
        options.Use(next => connection => _proxyHeaderSkipper.ServeAsync(connection, next));
        options.Protocols = HttpProtocols.Http1AndHttp2;
        if (_certificate is null)
        {
            options.Protocols = HttpProtocols.Http1;
            return;
        }

        options.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = s_requestTimeout,
                OnConnection = _ =>
                    ValueTask.FromResult(
                        new SslServerAuthenticationOptions
                        {
                            ServerCertificateContext = _certificate,
                            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
                        }
                    ),
            }
        );
    }

    private static async Task<IReadOnlyList<EndPoint>> ResolveEndPointsAsync(WebConfig config)
    {
        List<EndPoint> endPoints = [];
        foreach (var listenAddress in config.ListenAddresses)
        {
            if (Target.FromSocketPath(listenAddress.Host).SocketEndPoint is { } unixEndPoint)
                endPoints.Add(unixEndPoint);
            else if (listenAddress.Host == "*")
                endPoints.Add(
                    new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, listenAddress.Port)
                );
            else if (IPAddress.TryParse(listenAddress.Host, out var address))
                endPoints.Add(new IPEndPoint(address, listenAddress.Port));
            else
                endPoints.AddRange(
                    (await NameLookup.GetAddressesAsync(listenAddress.Host).ConfigureAwait(false)).Select(
                        resolved => new IPEndPoint(resolved, listenAddress.Port)
                    )
                );
        }

        return endPoints;
    }
}
