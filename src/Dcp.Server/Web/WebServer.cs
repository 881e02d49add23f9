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

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(2);

    private readonly IPoolerControl _control;
    private readonly WebConfig _config;
    private readonly WebApplication _application;
    private readonly KestrelServer _kestrel;
    private readonly WebLog _log;
    private readonly ProxiedRequests _proxied;
    private readonly ServiceProvider? _services;
    private volatile SslStreamCertificateContext? _tls;

    private WebServer(
        IPoolerControl control,
        WebConfig config,
        TimeProvider clock,
        SslStreamCertificateContext? tls,
        IReadOnlyList<EndPoint> endPoints
    )
    {
        _control = control;
        _config = config;
        _tls = tls;
        _application = new WebApplication(control, clock, needsLogin: config.Users.Count > 0);
        _log = new WebLog(control.Host.Log, clock);
        _proxied = new ProxiedRequests(control, clock, s_timeout);
        _services = tls is null ? null : KestrelServices.CreateProvider(_log);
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
        limits.RequestHeadersTimeout = s_timeout;
        limits.KeepAliveTimeout = s_timeout * 2;
        limits.Http2.MaxStreamsPerConnection = 20;
        foreach (var endPoint in endPoints)
            options.Listen(endPoint, Configure);
        _kestrel = new KestrelServer(
            Options.Create(options),
            new SocketTransportFactory(Options.Create(new SocketTransportOptions()), _log),
            _log
        );
    }

    /// <summary>The addresses of the page.</summary>
    internal IEnumerable<string> Addresses => _kestrel.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    /// <summary>Opens the page.</summary>
    /// <exception cref="IOException">An address is not available, or a certificate is invalid.</exception>
    internal static async Task<WebServer> StartAsync(IPoolerControl control, WebConfig config, TimeProvider clock)
    {
        SslStreamCertificateContext? tls = null;
        if (config.HasTls)
        {
            var loaded = Load(config);
            tls = loaded.Value
                ?? throw new IOException(string.Join('\n', loaded.Problems.Select(problem => $"[web]: {problem}")));
        }

        WebServer? server = null;
        try
        {
            server = new(control, config, clock, tls, await ResolveEndPointsAsync(config).ConfigureAwait(false));
            await server._kestrel.StartAsync(server._application, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            if (server is not null)
                await server.DisposeAsync().ConfigureAwait(false);
            throw new IOException(
                $"[web]: cannot listen on {string.Join(", ", config.Listen)}: {exception.Message}",
                exception
            );
        }

        foreach (var address in server.Addresses)
            control.Host.Log.Listening($"{address} (web)");
        return server;
    }

    /// <summary>
    /// Applies a changed configuration, such as a renewed certificate. False if the page has to be opened again: at
    /// other addresses, or because a login or TLS is needed from now on, or no longer.
    /// </summary>
    internal bool TryReload(WebConfig config)
    {
        if (
            !config.Listen.SequenceEqual(_config.Listen)
            || config.MaxConnections != _config.MaxConnections
            || config.HasTls != _config.HasTls
            || config.Users.Count > 0 != _config.Users.Count > 0
        )
            return false;
        if (_tls is null)
            return true;
        var loaded = Load(config);
        if (loaded.Value is { } tls)
            _tls = tls;
        foreach (var problem in loaded.Problems)
            _control.Host.Log.Error($"[web]: {problem}");
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync().ConfigureAwait(false);
        using CancellationTokenSource limit = new(s_shutdownTimeout);
        try
        {
            await _kestrel.StopAsync(limit.Token).ConfigureAwait(false);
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

    private static TlsLoadResult<SslStreamCertificateContext> Load(WebConfig config) =>
        new TlsFiles
        {
            Certificate = config.TlsCertFile,
            Key = config.TlsKeyFile.Length > 0 ? config.TlsKeyFile : null,
        }.LoadCertificate();

    private void Configure(ListenOptions options)
    {
        options.Use(next => connection => _proxied.ServeAsync(connection, next));
        options.Protocols = HttpProtocols.Http1AndHttp2;
        if (_tls is null)
        {
            options.Protocols = HttpProtocols.Http1;
            return;
        }

        options.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                HandshakeTimeout = s_timeout,
                OnConnection = _ =>
                    ValueTask.FromResult(
                        new SslServerAuthenticationOptions
                        {
                            ServerCertificateContext = _tls,
                            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
                        }
                    ),
            }
        );
    }

    private static async Task<IReadOnlyList<EndPoint>> ResolveEndPointsAsync(WebConfig config)
    {
        List<EndPoint> endPoints = [];
        foreach (var bind in config.Listen)
        {
            if (Target.FromSocketPath(bind.Host).SocketEndPoint is { } socket)
                endPoints.Add(socket);
            else if (bind.Host == "*")
                endPoints.Add(new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, bind.Port));
            else if (IPAddress.TryParse(bind.Host, out var address))
                endPoints.Add(new IPEndPoint(address, bind.Port));
            else
                endPoints.AddRange(
                    (await NameLookup.GetAddressesAsync(bind.Host).ConfigureAwait(false)).Select(
                        resolved => new IPEndPoint(resolved, bind.Port)
                    )
                );
        }

        return endPoints;
    }
}
