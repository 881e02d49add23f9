using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <content>The parameters that new clients get, remembered from the logins of servers.</content>
internal sealed partial class Pool
{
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

            applicationName = StartupCache.IsApplicationName(parameters[i].Key) ? parameters[i].Value : applicationName;
        }

        // Clients of one application have the same parameters, and keep them only once.
        foreach (var recent in _recentStartups)
        {
            if (recent is not null && recent.Matches(parameters) && ReferenceEquals(recent.Defaults, Defaults))
                return recent;
        }

        var connectQuery = ConnectQueryResult;
        var overrides =
            parameters.Count > 0 ? _startupCache.Find(StartupCache.GetKey(parameters)) : connectQuery.Settings;
        if (overrides is null)
            return null;

        RequestedParameters request = new(
            [.. parameters],
            applicationName is null ? overrides : overrides.With(StartupCache.ApplicationName, applicationName),
            Defaults,
            connectQuery.Except(parameters)
        );
        return _recentStartups[(uint)Interlocked.Increment(ref _nextRecentIndex) % _recentStartups.Length] = request;
    }

    /// <summary>Caches the setting overrides that resulted from a client's startup parameters. Any thread.</summary>
    internal void CacheStartup(RequestedParameters request)
    {
        var overrides = ConnectQueryResult.Settings[StartupCache.ApplicationName] is { } applicationName
            ? request.Overrides.With(StartupCache.ApplicationName, applicationName)
            : request.Overrides.Without(StartupCache.ApplicationName);
        if (LoginParameters.Count > 0 && request.ConnectQuery.QueryHash == ConnectQueryResult.QueryHash)
            _startupCache.Add(StartupCache.GetKey(request.Requested), overrides);
    }

    internal void ClearStartupCache()
    {
        _startupCache.Clear();
        Array.Clear(_recentStartups);
    }
}
