using System.Collections.Concurrent;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>A <see cref="StateProbeSql"/> that servers keep prepared. Immutable. Any thread.</summary>
internal sealed class StateProbe(string sql, Statement statement)
{
    internal string Sql => sql;

    internal Statement Statement => statement;
}

/// <summary>The probes of one pooler. Equal ones are the same object, with one name. Any thread.</summary>
internal sealed class StateProbeCache
{
    /// <summary>Limit of probes. When it is reached all are forgotten, and servers prepare them again.</summary>
    private const int MaxProbes = 1000;

    private readonly ConcurrentDictionary<
        (StateEffects Effects, string Names, Flavor Flavor, string[]? HashedSettings),
        StateProbe
    > _probes = new();
    private long _lastId;

    /// <inheritdoc cref="StateProbeSql.Build"/>
    internal StateProbe GetOrAdd(
        StateEffects effects,
        IReadOnlyList<string> customSettings,
        Dialect dialect,
        string[]? hashedSettings = null
    )
    {
        var names = customSettings.Count == 1 ? customSettings[0] : string.Join('\0', customSettings);
        var key = (effects, names, dialect.Flavor, hashedSettings);
        if (_probes.TryGetValue(key, out var cached))
            return cached;

        if (_probes.Count >= MaxProbes)
            _probes.Clear();

        var sql = StateProbeSql.Build(effects, customSettings, dialect, hashedSettings);
        byte[] body = [.. Encoding.UTF8.GetBytes(sql), 0, 0, 0];
        Statement statement = new($"state{Interlocked.Increment(ref _lastId)}", null, 0, body);
        return _probes.GetOrAdd(key, new StateProbe(sql, statement));
    }
}
