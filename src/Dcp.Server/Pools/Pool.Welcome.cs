using System.Collections.Concurrent;

namespace Dcp.Server.Pools;

/// <content>The parameters that new clients get, remembered from the logins of servers.</content>
internal sealed partial class Pool
{
    /// <summary>
    /// Limit of different sets of startup parameters that are remembered. Others need a server each time.
    /// </summary>
    private const int MaxRemembered = 1000;

    private const string Name = "application_name";

    private readonly ConcurrentDictionary<string, (ParameterValues Parameters, string? Superuser)> _remembered = new();
    private readonly RequestedParameters?[] _lately = new RequestedParameters?[16];
    private int _nextLately;
    private volatile IReadOnlyList<KeyValuePair<string, string>> _welcome = [];
    private volatile ParameterValues _initial = ParameterValues.Empty;

    /// <summary>The parameters of the last server's login. Set last and cleared first. Any thread.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> Welcome => _welcome;

    /// <summary>The settings among them that connect_query has made. Any thread.</summary>
    internal ParameterValues Own { get; private set; } = ParameterValues.Empty;

    /// <summary>
    /// The parameters of a server that no client has changed; empty before the first login. Any thread.
    /// </summary>
    internal ParameterValues Initial => _initial;

    /// <summary>
    /// Closes all servers because their host or login has changed, perhaps to another database. The old servers'
    /// parameters are forgotten, and new clients get those of the new ones. Any thread.
    /// </summary>
    internal void Reconnect()
    {
        ForgetWelcome();
        CloseAll("database configuration changed");
    }

    /// <summary>
    /// Forgets the parameters for new clients, because the next server may be that of another database.
    /// </summary>
    internal void ForgetWelcome()
    {
        _welcome = [];
        _initial = ParameterValues.Empty;
        _remembered.Clear();
    }

    /// <summary>
    /// Notes the parameters of a server that has logged in. Returns the object to keep for them, as equal sets share
    /// one. Any thread.
    /// </summary>
    internal ParameterValues LoggedIn(
        IReadOnlyList<KeyValuePair<string, string>> welcome,
        ParameterValues own,
        ParameterValues parameters
    )
    {
        Own = own;
        var kept = Initial is var known && known.Matches(parameters) ? known : parameters;
        // If the database was reconfigured, the remembered parameters rest on an old default.
        if (!ReferenceEquals(kept, known))
            _remembered.Clear();
        (_initial, _welcome) = (kept, welcome);
        return kept;
    }

    /// <summary>
    /// The parameters for a client with these startup parameters, if a server has been asked before. Any thread.
    /// </summary>
    /// <param name="requested">The startup parameters other than user and database.</param>
    /// <param name="parameters">The client's parameters after the login.</param>
    /// <param name="superuser">The value of is_superuser, if the client asked for a role; otherwise null.</param>
    internal bool TryWelcome(
        IReadOnlyList<KeyValuePair<string, string>> requested,
        out ParameterValues parameters,
        out string? superuser
    )
    {
        superuser = null;
        parameters = Initial;
        if (Welcome.Count == 0 || Database.Outage.IsGivenUp(Set))
            return false;
        if (requested.Count == 0)
            return true;
        if (!_remembered.TryGetValue(Key(requested), out var remembered))
            return false;
        (parameters, superuser) = remembered;
        foreach (var (name, value) in requested)
        {
            // application_name may have any value and often differs between clients, so it is not part of the key.
            if (IsName(name))
                parameters = parameters.With(name, value);
        }

        return true;
    }

    internal void Remember(
        IReadOnlyList<KeyValuePair<string, string>> requested,
        ParameterValues parameters,
        string? superuser
    )
    {
        if (_remembered.Count >= MaxRemembered)
            return;
        _remembered[Key(requested)] = (
            Initial[Name] is { } initial ? parameters.With(Name, initial) : parameters,
            superuser
        );
    }

    /// <summary>Logs once which settings are useful for a database that turns out to be CockroachDB.</summary>
    private void LogFlavor(ServerConnection server)
    {
        if (Database.IsCockroachLogged || Database.Config.Flavor != Config.Flavor.Auto || !server.IsCockroach)
            return;
        Database.IsCockroachLogged = true;
        Set.Log.IsCockroach(Database.Name);
    }

    /// <summary>
    /// The shared object for these startup parameters and the resulting ones. Clients of one application have the same,
    /// and keep them only once. Any thread.
    /// </summary>
    internal RequestedParameters Common(
        IReadOnlyList<KeyValuePair<string, string>> requested,
        ParameterValues parameters
    )
    {
        foreach (var known in _lately)
        {
            if (known is not null && known.IsOf(requested, parameters))
                return known;
        }

        var request = RequestedParameters.Of(requested, parameters);
        _lately[(uint)Interlocked.Increment(ref _nextLately) % _lately.Length] = request;
        return request;
    }

    private static string Key(IReadOnlyList<KeyValuePair<string, string>> requested) =>
        string.Join('\0', requested.Where(item => !IsName(item.Key)).Select(item => $"{item.Key}\0{item.Value}"));

    private static bool IsName(string name) => string.Equals(name, Name, StringComparison.OrdinalIgnoreCase);
}
