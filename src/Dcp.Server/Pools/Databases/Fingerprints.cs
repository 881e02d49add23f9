using System.Collections.Concurrent;

namespace Dcp.Server.Pools;

/// <summary>
/// The hashes of all settings that servers of one database have told, with the parameters that they had then. If a
/// server tells the hash for the parameters that it had before a statement, that has changed none. Any thread.
/// </summary>
internal sealed class Fingerprints
{
    /// <summary>
    /// Limit of hashes. When it is reached, all are forgotten, and each needs a full question once more.
    /// </summary>
    private const int Most = 2000;

    private readonly ConcurrentDictionary<(string User, string Hash), ParameterValues> _all = new();

    internal bool IsOf(ServerConnection server, string hash) =>
        _all.TryGetValue((server.Pool.User.Name, hash), out var known) && known.Matches(server.Parameters);

    /// <summary>Notes the hash of a server that has just listed its settings.</summary>
    internal void Add(ServerConnection server, string hash)
    {
        if (_all.Count >= Most)
            _all.Clear();

        _all[(server.Pool.User.Name, hash)] = server.Parameters;
    }
}
