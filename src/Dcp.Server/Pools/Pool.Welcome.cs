using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <content>The parameters that new clients get, remembered from the logins of servers.</content>
internal sealed partial class Pool
{
    private const string ApplicationNameKey = "application_name";

    private readonly StartupCache _startupCache = new();
    private readonly RequestedParameters?[] _recentStartups = new RequestedParameters?[16];
    private int _nextRecentIndex;
    private volatile IReadOnlyList<KeyValuePair<string, string>> _loginParameters = [];

    /// <summary>The parameters of the last server's login. Set last and cleared first. Any thread.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> LoginParameters => _loginParameters;

    /// <summary>The settings of the last complete server login, with which new clients begin. Any thread.</summary>
    internal ConnectQueryResult ConnectQueryResult { get; private set; } = ConnectQueryResult.None;

    /// <summary>The latest defaults of the settings that servers report. Any thread.</summary>
    internal ParameterValues Defaults { get; private set; } = ParameterValues.Empty;

    /// <summary>
    /// Custom settings for which a server's loaded library has rejected a client's value. Any thread.
    /// </summary>
    internal ParameterValues RejectedSettings { get; set; } = ParameterValues.Empty;

    /// <summary>One of the pool's roles may not call set_config, so dcp uses SET. Any thread.</summary>
    internal bool RefusesSetConfig { get; set; }

    /// <summary>One of the pool's roles may not call pg_notify, so dcp uses NOTIFY. Any thread.</summary>
    internal bool RefusesPgNotify { get; set; }

    internal Replacements Replacements { get; } = new();

    internal DefaultsChangeDetector DefaultsChangeDetector { get; } = new();

    internal SequenceUse Sequences;

    /// <summary>
    /// Closes all servers because their host or login has changed, perhaps to another database. The old servers'
    /// parameters are forgotten, and new clients get those of the new ones. Any thread.
    /// </summary>
    internal void Reconnect(CloseReason? reason = null)
    {
        ClearLoginParameters();
        CloseAll(reason ?? CloseReason.ConfigurationChanged);
    }

    /// <summary>
    /// Forgets the parameters for new clients, because the next server may be that of another database.
    /// </summary>
    internal void ClearLoginParameters()
    {
        _loginParameters = [];
        ClearStartupCache();
    }

    /// <summary>
    /// Records the parameters of a server that has logged in. Equal sets share one object. Any thread.
    /// </summary>
    internal void RecordLoginParameters(ServerConnection server)
    {
        // After RECONNECT or a move, the settings of an earlier server may no longer be valid.
        var startsAfresh = _loginParameters.Count == 0 && server.ConnectQueryResult.IsIncomplete;
        if (startsAfresh || server.ConnectQueryResult.Replaces(ConnectQueryResult))
        {
            ConnectQueryResult = server.ConnectQueryResult;
            ClearStartupCache();
        }

        UpdateDefaults(server.Defaults.Reported);
        _loginParameters = server.LoginParameters;
    }

    /// <summary>Any thread.</summary>
    internal void UpdateDefaults(ParameterValues defaults)
    {
        if (Defaults.Matches(defaults))
            return;

        Defaults = defaults;
        ClearStartupCache();
    }

    /// <summary>
    /// Finds the cached result of these startup parameters; null if a server has to validate them. Any thread.
    /// </summary>
    /// <param name="parameters">The startup parameters other than user and database.</param>
    internal RequestedParameters? FindStartup(IReadOnlyList<KeyValuePair<string, string>> parameters)
    {
        if (LoginParameters.Count == 0 || Database.Outage.HasTimedOut(PoolSet))
            return null;

        string? applicationName = null;
        for (var i = 0; i < parameters.Count; i++)
        {
            if (Database.Schema.Effects.IsCheckedPerSession(parameters[i].Key))
                return null;

            applicationName = IsApplicationName(parameters[i].Key) ? parameters[i].Value : applicationName;
        }

        // Clients of one application have the same parameters, and keep them only once.
        foreach (var recent in _recentStartups)
        {
            if (recent is not null && recent.Matches(parameters) && ReferenceEquals(recent.Defaults, Defaults))
                return recent;
        }

        var connectQuery = ConnectQueryResult;
        var overrides = parameters.Count > 0 ? _startupCache.Find(GetCacheKey(parameters)) : connectQuery.Settings;
        if (overrides is null)
            return null;

        // application_name may have any value and often differs between clients, so it is not part of the key.
        RequestedParameters request = new(
            [.. parameters],
            applicationName is null ? overrides : overrides.With(ApplicationNameKey, applicationName),
            Defaults,
            connectQuery.Except(parameters)
        );
        return _recentStartups[(uint)Interlocked.Increment(ref _nextRecentIndex) % _recentStartups.Length] = request;
    }

    /// <summary>Caches the setting overrides that resulted from a client's startup parameters. Any thread.</summary>
    internal void CacheStartup(RequestedParameters request)
    {
        var overrides = ConnectQueryResult.Settings[ApplicationNameKey] is { } applicationName
            ? request.Overrides.With(ApplicationNameKey, applicationName)
            : request.Overrides.Without(ApplicationNameKey);
        if (LoginParameters.Count > 0 && request.ConnectQuery.QueryHash == ConnectQueryResult.QueryHash)
            _startupCache.Add(GetCacheKey(request.Requested), overrides);
    }

    private void ClearStartupCache()
    {
        _startupCache.Clear();
        Array.Clear(_recentStartups);
    }

    private static string GetCacheKey(IReadOnlyList<KeyValuePair<string, string>> parameters) =>
        string.Join(
            '\0',
            parameters.Where(item => !IsApplicationName(item.Key)).Select(item => $"{item.Key}\0{item.Value}")
        );

    private static bool IsApplicationName(string name) => SettingNames.AreEqual(name, ApplicationNameKey);
}

/// <summary>
/// Replaces a pool's servers on a host when a new one there has other defaults, as after ALTER DATABASE … SET.
/// Otherwise a client would get the old and the new defaults in turn. Any thread.
/// </summary>
internal sealed class DefaultsChangeDetector
{
    /// <summary>Hosts with different defaults behind one address must not cause a reconnect with each login.</summary>
    private static readonly TimeSpan s_minReconnectInterval = TimeSpan.FromSeconds(10);

    private ObservedDefaults? _lastObserved;

    /// <summary>Compares a server that has just logged in with the one before it.</summary>
    internal void Check(ServerConnection server, TargetState target)
    {
        var (previous, reactor, defaults) = (_lastObserved, server.Reactor, server.Defaults.Reported);
        if (previous is null || previous.Target != target || server.Pool.Settings.PoolMode == PoolMode.Session)
        {
            _lastObserved = new ObservedDefaults(target, defaults, null);
            return;
        }

        if (
            previous.Defaults.Matches(defaults)
            || (
                previous.ReplacedAt is { } replacedAt
                && reactor.Elapsed(replacedAt, reactor.Now) < s_minReconnectInterval
            )
        )
            return;

        _lastObserved = new ObservedDefaults(target, defaults, reactor.Now);
        server.Pool.DrainTarget(target, CloseReason.DefaultsChanged, abortsBusy: false);
        _ = server.UnmarkForClose(CloseReason.DefaultsChanged);
    }

    private sealed record ObservedDefaults(TargetState Target, ParameterValues Defaults, long? ReplacedAt);
}

/// <summary>The startup parameters of a client other than user and database, and the resulting session.</summary>
/// <param name="Requested">Names and values as the client sent them.</param>
/// <param name="Overrides">The settings after the login in the database's spelling, to which RESET returns.</param>
/// <param name="Defaults">The defaults of the settings that servers report.</param>
/// <param name="ConnectQuery">The overrides that come from connect_query.</param>
internal sealed record RequestedParameters(
    IReadOnlyList<KeyValuePair<string, string>> Requested,
    ParameterValues Overrides,
    ParameterValues Defaults,
    ConnectQueryResult ConnectQuery
)
{
    /// <summary>The values that the client is told.</summary>
    internal ParameterValues Reported { get; } =
        Overrides
            .Names.Where(name => Defaults[name] is not null)
            .Aggregate(Defaults, (values, name) => values.With(name, Overrides[name]!));

    internal bool Matches(IReadOnlyList<KeyValuePair<string, string>> requested)
    {
        if (Requested.Count != requested.Count)
            return false;
        for (var i = 0; i < Requested.Count; i++)
        {
            if (Requested[i].Key != requested[i].Key || Requested[i].Value != requested[i].Value)
                return false;
        }

        return true;
    }
}
