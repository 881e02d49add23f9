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

    /// <summary>Limit of their total length, which grows with a database's custom settings.</summary>
    private const int MaxTotalLength = 8 << 20;

    private readonly ConcurrentDictionary<
        (StateEffects Effects, string Names, Flavor Flavor, string[]? HashedSettings),
        StateProbe
    > _probes = new();
    private long _lastId;
    private int _totalLength;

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

        var sql = StateProbeSql.Build(effects, customSettings, dialect, hashedSettings);
        if (Interlocked.Add(ref _totalLength, sql.Length) > MaxTotalLength || _probes.Count >= MaxProbes)
        {
            Volatile.Write(ref _totalLength, sql.Length);
            _probes.Clear();
        }

        byte[] body = [.. Encoding.UTF8.GetBytes(sql), 0, 0, 0];
        Statement statement = new($"state{Interlocked.Increment(ref _lastId)}", null, 0, body);
        return _probes.GetOrAdd(key, new StateProbe(sql, statement));
    }
}
