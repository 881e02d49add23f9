using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// The few prepared statements whose Bind needs a feature of dcp even if prepared statements are not tracked: those
/// that signal a backend, change a startup parameter, or may begin or end a transaction.
/// </summary>
internal sealed class UntrackedStatements
{
    private const int MaxCount = 1000;

    private readonly Dictionary<byte[], SqlAnalysis>.AlternateLookup<ReadOnlySpan<byte>> _byName = new Dictionary<
        byte[],
        SqlAnalysis
    >(StatementName.Comparer).GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>Finds a statement's analysis; the default value if it is not recorded.</summary>
    internal SqlAnalysis Find(ReadOnlySpan<byte> name) => _byName.TryGetValue(name, out var found) ? found : default;

    internal void Add(ReadOnlySpan<byte> name, in SqlAnalysis analysis)
    {
        Remove(name);
        if (_byName.Dictionary.Count < MaxCount)
            _byName[name] = analysis;
    }

    internal void Remove(ReadOnlySpan<byte> name) => _byName.Remove(name);
}
