using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <content>The parameters that new clients get, remembered from the logins of servers.</content>
internal sealed partial class Pool
{
    /// <summary>
    /// Limit of different sets of startup parameters that are remembered. Others need a server each time.
    /// </summary>
    private const int MaxRemembered = 1000;

    private const string Name = "application_name";

    internal const string ConfigurationChanged = "database configuration changed";

    private readonly ConcurrentDictionary<string, ParameterValues> _remembered = new();
    private readonly RequestedParameters?[] _lately = new RequestedParameters?[16];
    private int _nextLately;
    private volatile IReadOnlyList<KeyValuePair<string, string>> _welcome = [];

    /// <summary>The parameters of the last server's login. Set last and cleared first. Any thread.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> Welcome => _welcome;

    /// <inheritdoc cref="ServerConnection.Own"/>
    internal ParameterValues Own { get; private set; } = ParameterValues.Empty;

    /// <summary>The latest defaults of the settings that servers report. Any thread.</summary>
    internal ParameterValues Defaults { get; private set; } = ParameterValues.Empty;

    /// <summary>
    /// Custom settings for which a server's loaded library has rejected a client's value. Any thread.
    /// </summary>
    internal ParameterValues Rejected { get; set; } = ParameterValues.Empty;

    internal OutdatedDefaults OutdatedDefaults { get; } = new();

    /// <summary>Null until a client has asked for a sequence value in a later transaction. Any thread.</summary>
    internal SequenceReaders? SequenceReaders { get; set; }

    /// <summary>
    /// Closes all servers because their host or login has changed, perhaps to another database. The old servers'
    /// parameters are forgotten, and new clients get those of the new ones. Any thread.
    /// </summary>
    internal void Reconnect()
    {
        ForgetWelcome();
        CloseAll(ConfigurationChanged);
    }

    /// <summary>
    /// Forgets the parameters for new clients, because the next server may be that of another database.
    /// </summary>
    internal void ForgetWelcome()
    {
        _welcome = [];
        ForgetRequests();
    }

    /// <summary>Notes the parameters of a server that has logged in. Equal sets share one object. Any thread.</summary>
    internal void Learn(ServerConnection server)
    {
        if (!Own.Matches(server.Own))
        {
            Own = server.Own;
            ForgetRequests();
        }

        LearnDefaults(server.Defaults.Reported);
        _welcome = server.Welcome;
    }

    /// <summary>Any thread.</summary>
    internal void LearnDefaults(ParameterValues defaults)
    {
        if (Defaults.Matches(defaults))
            return;

        Defaults = defaults;
        ForgetRequests();
    }

    /// <summary>
    /// The session of a client with these startup parameters; null if a server has to try them. Any thread.
    /// </summary>
    /// <param name="requested">The startup parameters other than user and database.</param>
    internal RequestedParameters? FindWelcome(IReadOnlyList<KeyValuePair<string, string>> requested)
    {
        if (Welcome.Count == 0 || Database.Outage.IsGivenUp(Set))
            return null;

        string? application = null;
        for (var i = 0; i < requested.Count; i++)
        {
            if (Database.Effects.Names.IsCheckedPerSession(requested[i].Key))
                return null;

            application = IsName(requested[i].Key) ? requested[i].Value : application;
        }

        // Clients of one application have the same parameters, and keep them only once.
        foreach (var known in _lately)
        {
            if (known is not null && known.IsOf(requested) && ReferenceEquals(known.Defaults, Defaults))
                return known;
        }

        var overrides = Own;
        if (requested.Count > 0 && !_remembered.TryGetValue(Key(requested), out overrides))
            return null;

        // application_name may have any value and often differs between clients, so it is not part of the key.
        RequestedParameters request = new(
            [.. requested],
            application is null ? overrides : overrides.With(Name, application),
            Defaults
        );
        return _lately[(uint)Interlocked.Increment(ref _nextLately) % _lately.Length] = request;
    }

    /// <summary>Remembers the overrides that a server has made of startup parameters. Any thread.</summary>
    internal void Remember(RequestedParameters request)
    {
        if (_remembered.Count < MaxRemembered && Welcome.Count > 0)
            _remembered[Key(request.Requested)] = Own[Name] is { } own
                ? request.Overrides.With(Name, own)
                : request.Overrides.Without(Name);
    }

    /// <summary>Logs once which settings are useful for a database that turns out to be CockroachDB.</summary>
    private void LogFlavor(ServerConnection server)
    {
        if (
            Database.DetectedDialect == Dialect.CockroachDb
            || Database.Config.Flavor != Flavor.Auto
            || server.Dialect != Dialect.CockroachDb
        )
            return;
        Database.DetectedDialect = Dialect.CockroachDb;
        Set.Log.IsCockroach(Database.Name);
    }

    private void ForgetRequests()
    {
        _remembered.Clear();
        Array.Clear(_lately);
    }

    private static string Key(IReadOnlyList<KeyValuePair<string, string>> requested) =>
        string.Join('\0', requested.Where(item => !IsName(item.Key)).Select(item => $"{item.Key}\0{item.Value}"));

    private static bool IsName(string name) => SettingNames.Is(name, Name);
}
