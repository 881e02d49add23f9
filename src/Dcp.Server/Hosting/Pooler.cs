using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Admin;
using Dcp.Server.Cluster;
using Dcp.Server.Config;
using Dcp.Server.Config.Table;
using Dcp.Server.Diagnosis;
using Dcp.Server.Frontends;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Targets;
using Dcp.Server.Web.Otlp;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>
/// A running pooler from start to shutdown: listeners, sessions and pools on one transport. Any thread.
/// </summary>
internal sealed partial class Pooler : IPoolerControl, IAsyncDisposable
{
    private static readonly TimeSpan s_careInterval = TimeSpan.FromMilliseconds(333);

    private readonly Transport _transport;

    /// <summary>The source that RELOAD reads: the first one, until SET conffile names a file. Null: none.</summary>
    private ConfigSource? _source;
    private readonly ClientListeners _listeners;
    private readonly Lock _gate = new();

    /// <summary>Null if the process has memory of others too.</summary>
    private MemoryCare? _memory;
    private readonly ChangedFiles _files;
    private readonly AdminConsole _console;
    private readonly OwnListeners _ownListeners;
    private readonly ClusterService? _cluster;
    private readonly OtlpExporter _otlp;
    private readonly (string What, Action Look)[] _cares;

    /// <summary>Creates a pooler with the transport from its settings.</summary>
    /// <param name="off">Asks for the names of nodes that are certainly powered off, while one has no contact; null if
    /// that is not possible.</param>
    /// <param name="manager">The service that knows which node has which address, for the web page.</param>
    internal static Pooler Create(
        DcpConfig config,
        LineLoggerProvider logger,
        ConfigSource source,
        Func<CancellationToken, Task<IReadOnlyCollection<string>>>? off = null,
        IClusterManager? manager = null
    ) =>
        new(
            config,
            TransportFactory.Create(
                new TransportSettings
                {
                    Kind = config.Pooler.Transport switch
                    {
                        TransportChoice.IoUring => TransportKind.IoUring,
                        TransportChoice.Sockets => TransportKind.Sockets,
                        _ => TransportKind.Auto,
                    },
                    Reactors = config.Pooler.Reactors is > 0 and var wanted ? wanted : DefaultReactors,
                    Log = text => logger.LogInformation("{Text}", text),
                }
            ),
            logger,
            source.Name,
            hasCluster: true,
            off
        )
        {
            Manager = manager,
            _source = source,
            _memory = new MemoryCare(),
        };

    /// <summary>
    /// The usual number of reactors. On a small machine the database needs the cores. A single reactor also uses the
    /// least CPU per transaction, because it combines more work in each system call.
    /// </summary>
    private static int DefaultReactors => Math.Max(1, Environment.ProcessorCount / 4);

    /// <param name="file">The file that RELOAD reads again; null if there is none.</param>
    /// <param name="hasCluster">Take part in the cluster that the file describes, if there is one.</param>
    /// <inheritdoc cref="Create"/>
    internal Pooler(
        DcpConfig config,
        Transport transport,
        ILogger logger,
        string? file = null,
        bool hasCluster = false,
        Func<CancellationToken, Task<IReadOnlyCollection<string>>>? off = null
    )
    {
        _transport = transport;
        _source = file is null ? null : new ConfigSource(file);
        Catalog catalog = new(config) { Registered = name => Log!.AutoDatabase(name) };
        Log = new PoolerLog(logger, () =>
            new LogSwitches(
                catalog.Settings.LogConnections,
                catalog.Settings.LogDisconnections,
                catalog.Settings.LogPoolerErrors
            )
        );
        foreach (var reactor in transport.Reactors)
            reactor.Failed = ConnectionFailed;
        Resolver resolver = new(transport.Reactors[0].Clock, () => catalog.Settings.DnsMaxTtl, log: Log);
        PoolSet pools = new(transport.Reactors, Log, resolver, catalog);
        Frontends = new FrontendSet(transport.Reactors, resolver, Log);
        _console = new AdminConsole(this);
        _files = new ChangedFiles(this);
        _otlp = new OtlpExporter(this, transport.Reactors[0].Clock);
        Host = new SessionHost(catalog, pools, Log, _console, transport.Reactors);
        _listeners = new ClientListeners(transport, Log, () => catalog.Settings, Host.Accept);
        _ownListeners = new OwnListeners(transport, Frontends, Host);
        Peers = new PeerService(Host, transport);
        Page = new PageCare(this, transport.Reactors[0].Clock);
        HostLosses care = new(_listeners, _ownListeners, Page.MendAsync, Log);
        if (hasCluster && config.ClusterSize > 0)
            _cluster = new ClusterService(this, off);
        WantedDatabases wanted = new(pools);
        Diagnoses = new Diagnoses(Host);
        _cares =
        [
            ("statistics", _console.Care),
            ("pools", pools.Care),
            ("pinned clients", new PinnedOverflow(Host).Care),
            ("diagnoses", Diagnoses.Care),
            ("databases to be dropped", wanted.Care),
            ("frontends", Frontends.Care),
            ("memory", LookAfterMemory),
            ("addresses and open files", () => care.Look(transport.Reactors[0])),
            ("changed files", () => _files.Care(transport.Reactors[0])),
        ];
    }

    public SessionHost Host { get; }

    public FrontendSet Frontends { get; }

    public Diagnoses Diagnoses { get; }

    public string Version => Product.Version;

    public bool HasPeerColumns =>
        Host.Settings.ConsoleColumns is var columns && columns == ConsoleColumns.Auto
            ? OwnName.IsPgBouncer
            : columns == ConsoleColumns.PgBouncer;

    public string TransportName => _transport.Name;

    public DateTimeOffset StartedAt { get; private set; }

    internal PoolerLog Log { get; }

    internal PageCare Page { get; }

    internal PeerService Peers { get; }

    private void LookAfterMemory() => _memory?.Look();

    /// <summary>The addresses where clients are accepted; empty before <see cref="StartAsync"/>.</summary>
    internal IEnumerable<EndPoint> EndPoints => _listeners.All.Select(listener => listener.LocalEndPoint);

    public IEnumerable<(EndPoint EndPoint, int Descriptor)> Listeners =>
        from listener in _listeners.All
        where listener.Descriptor is not null
        select (listener.LocalEndPoint, listener.Descriptor.GetValueOrDefault());

    /// <inheritdoc/>
    public bool ListensOn(BindAddress address) => _ownListeners.IsOpen(address);

    /// <summary>
    /// Opens the listeners. An address that is not available causes a warning, and the others are used.
    /// </summary>
    /// <exception cref="SocketException">No address is available, or a required one is not: with <c>strict</c>, or if
    /// another process listens instead. <see cref="Exception.Message"/> names it.</exception>
    /// <exception cref="IOException">A certificate or key is invalid.</exception>
    internal async Task StartAsync()
    {
        var settings = Host.Settings;
        StartedAt = _transport.Reactors[0].Clock.GetUtcNow();
        if (LoadTls(settings) is { Count: > 0 } problems)
            throw new IOException(string.Join('\n', problems));
        try
        {
            LostAddresses lost = new(settings.Strict, SharesSockets, Log.Warn) { Problems = Log.Problems };
            await _listeners.StartAsync(SharesSockets, lost);
            await _ownListeners.StartAsync(Host.Catalog.Config, SharesSockets, lost);
            if (!_listeners.All.Concat(_ownListeners.All).Any())
                lost.ThrowIfAny();
            if (SharesSockets)
                InheritedSockets.CloseUnused();
        }
        catch (SocketException)
        {
            await UnbindAsync();
            throw;
        }

        _files.Begin();
        Peers.Start(EndPoints);
        var first = _transport.Reactors[0];
        first.Post(Care);
        Host.Pools.ConfigureTargets();
        OpenForcedPools();
        _cluster?.Start();
    }

    /// <summary>Reports that the start has succeeded.</summary>
    internal void ReportStarted() =>
        Log.ProcessUp(Product.Version, _transport.Name, _transport.Reactors.Count, Environment.ProcessId);

    /// <summary>
    /// Opens the web page and begins to send metrics, if configured. Called after <see cref="StartAsync"/>, so that
    /// clients need not wait for it. If the page cannot be opened, dcp tries again later.
    /// </summary>
    /// <exception cref="IOException">The page is required, with <c>strict</c> or in a takeover, but fails.</exception>
    internal Task StartWebAsync()
    {
        _otlp.Configure(Host.Catalog.Config.Metrics);
        return Page.StartAsync(isRequired: Host.Settings.Strict || SharesSockets);
    }

    /// <summary>
    /// Reads the file again. Null if the new configuration applies; otherwise its problems, and the old one stays.
    /// </summary>
    public IReadOnlyList<ConfigProblem>? Reload()
    {
        if (_source is not { Name: var file } source)
            return null;
        lock (_gate)
        {
            var (config, problems) = ConfigLoader.Load(source, Host.Catalog.Config);
            Report(problems);
            if (config is null)
                return RefusedConfig.Report(Log, file, problems);
            var nodes = Host.Catalog.Config.ClusterNodes;
            var hasOthers = !config.ClusterNodes.SequenceEqual(nodes);
            if (hasOthers && (_cluster is null || config.ClusterSize == 0))
            {
                Log.Warn("[cluster] was added or removed, which requires a restart");
                hasOthers = false;
                config = config with { ClusterNodes = nodes };
            }

            foreach (var setting in SettingsTable.Held(Host.Settings, config.Pooler))
                Log.Warn($"{setting.Name} has changed, which requires a restart");
            var unusable = Apply(ConfigLoader.Reloaded(Host.Catalog.Config, config));
            foreach (var text in unusable)
                Log.Error(text);
            if (unusable.Count > 0)
                return RefusedConfig.Report(
                    Log,
                    file,
                    [.. unusable.Select(text => new ConfigProblem(ProblemSeverity.Error, file, 0, text))]
                );
            if (hasOthers)
                _cluster?.Configure(config.ClusterNodes);
            _ = Log.WatchAsync(_ownListeners.ConfigureAsync(config), "listeners");
            _ = Log.WatchAsync(Page.ConfigureAsync(), "web");
            if (!_isDeparting)
                _otlp.Configure(config.Metrics);
            _ = Log.Problems.End(ProblemKind.Config, file);
            Log.Note("configuration reloaded");
            return null;
        }
    }

    /// <inheritdoc/>
    public SettingChange Set(string name, string value)
    {
        lock (_gate)
        {
            var change = SettingsTable.Set(Host.Settings, name, value);
            if (change.Outcome != SettingOutcome.Changed)
                return change;
            ProblemList problems = new();
            var config = ConfigLoader.With(Host.Catalog.Config, change.Settings, problems);
            Report(problems.ToList());

            // A key and its certificate are replaced one after the other. Until they match, the old ones stay in use.
            foreach (var text in LoadTls(config.Pooler))
                Log.Error(text);
            if (config.Pooler.ConfFile != Host.Settings.ConfFile)
                _source = config.Pooler.ConfFile is { } file ? new ConfigSource(file, _source?.Variables) : null;
            Activate(config);
            return change;
        }
    }

    /// <summary>Logs the problems of a configuration.</summary>
    internal void Report(IEnumerable<ConfigProblem> problems)
    {
        foreach (var problem in problems)
        {
            if (problem.Severity == ProblemSeverity.Error)
                Log.Error($"{problem.Text} ({problem.File}:{problem.Line})");
            else
                Log.Warn(problem.ToString());
        }
    }

    public IClusterControl? Cluster => _cluster;

    public IClusterManager? Manager { get; init; }

    public async ValueTask DisposeAsync()
    {
        await Page.StopAsync();
        await _otlp.DisposeAsync();
        if (_departure is not null)
            await _departure.FinishAsync();
        await UnbindAsync();
        await _transport.DisposeAsync();
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _departure?.Dispose();
    }

    internal static ListenSettings ListenOptions(PoolerSettings settings) =>
        new()
        {
            Backlog = settings.ListenBacklog,
            ReusePort = settings.SoReusePort,
            DeferAccept = settings.TcpDeferAccept,
            UnixGroup = settings.UnixSocketGroup.Length > 0 ? SystemAccount.GroupId(settings.UnixSocketGroup) : null,
            UnixMode = (UnixFileMode)settings.UnixSocketMode,
            Sockets = SocketOptions.Of(settings),
        };

    /// <summary>
    /// Applies a configuration. If its certificates are invalid, returns the reasons and keeps the old configuration.
    /// </summary>
    private List<string> Apply(DcpConfig config)
    {
        var problems = LoadTls(config.Pooler);
        if (problems.Count == 0)
            Activate(config);
        return problems;
    }

    private void Activate(DcpConfig config)
    {
        Log.Configure(Host.Settings, config.Pooler);
        if (Host.Catalog.Apply(config, Host.Pools) is { Count: > 0 } removed)
            Host.Stop(StopRequest.DatabaseRemoved, session =>
                session.Pool is { } pool && removed.Contains(pool.Database)
            );
        Host.ChangeLimits();
        Host.Pools.ConfigureTargets();
        OpenForcedPools();
    }

    /// <summary>Applies certificates and keys. If they are invalid, keeps the old ones and returns why.</summary>
    private List<string> LoadTls(PoolerSettings settings)
    {
        List<string> problems = [];
        var clients = ClientTls.Load(settings, problems);
        var servers = ServerTls.Load(settings, problems);
        if (clients is null || servers is null)
            return [.. problems.Select(text => $"TLS setup failed: {text}")];
        Host.Tls = clients;
        var changed = Host.Catalog.ServerTls.Settings != servers.Settings;
        Host.Catalog.ServerTls = servers;
        if (!changed && servers.Users is null)
            return [];
        foreach (var pool in Host.Pools.All)
        {
            if (changed)
                pool.Reconnect();
            pool.ForgetFailure();
        }

        return [];
    }

    /// <summary>
    /// Opens servers in pools whose user is known from the start, before the first client connects (min_pool_size).
    /// </summary>
    private void OpenForcedPools()
    {
        foreach (var database in Host.Catalog.Databases)
        {
            if (database.Config.User is not { } user)
                continue;
            var account = Host.Catalog.Account(user);
            if (Host.Catalog.SettingsOf(database, account).KeptServers > 0)
                Host.Pools.Get(database, account).Grow();
        }
    }

    private void ConnectionFailed(Connection connection, Exception exception) =>
        Log.InternalError(exception, Addresses.Text(connection.RemoteEndPoint, null, Host.Settings.ListenPort));

    /// <summary>
    /// Does all regular work. An error in one part is logged, and affects neither the other parts nor the process.
    /// </summary>
    private void Care()
    {
        foreach (var (what, look) in _cares)
        {
            try
            {
                look();
            }
            catch (Exception exception)
            {
                Log.Error($"maintenance of {what} failed: {exception}");
            }
        }

        _transport.Reactors[0].Schedule(s_careInterval, Care);
    }
}
