using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The lessons from the times that a pool's servers have listed all their settings. Such a list is exact and expensive.
/// These notes let cheaper questions take its place. A note that is lost only costs another list. Any thread.
/// </summary>
internal sealed class Listings
{
    /// <summary>Limit of notes. When it is reached, all are forgotten.</summary>
    private const int Most = 2000;

    private readonly ConcurrentDictionary<(string Why, string Hash), ParameterValues> _hashes = new();

    /// <summary>The settings that loaded modules define, which a hash has to include.</summary>
    internal string[] OfModules { get; private set; } = [];

    /// <summary>The findings of an <see cref="Audit"/> that a clean session has too.</summary>
    internal string[] OfEverySession { get; set; } = [];

    /// <summary>
    /// A server with these parameters has told this hash before, so no setting has changed. The first list after each
    /// cause shows the settings of the modules that it loads.
    /// </summary>
    internal bool IsUnchanged(Cause? cause, string hash, ParameterValues parameters) =>
        _hashes.TryGetValue((cause?.Why ?? "", hash), out var known) && known.Matches(parameters);

    internal void AddHash(Cause? cause, string hash, ParameterValues parameters)
    {
        if (_hashes.Count >= Most)
            _hashes.Clear();

        _hashes[(cause?.Why ?? "", hash)] = parameters;
    }

    internal void AddModules(IEnumerable<string> names)
    {
        string[] all = [.. OfModules.Union(names, StringComparer.OrdinalIgnoreCase)];
        if (all.Length != OfModules.Length && all.Length <= Most)
            OfModules = all;
    }
}
