using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Stores each distinct definition of a reactor's clients once, for as long as a name has it. For that reactor.
/// </summary>
internal sealed class StatementStore(MemoryBudget memory, int reactorCount = 1)
{
    /// <summary>The approximate size of a definition or a <see cref="Statement"/>, with its table entry.</summary>
    private const int OverheadBytes = 256;
    private const int MaxSpareCount = 256;

    private readonly Dictionary<StatementDefinition, SharedDefinition> _byValue = [];
    private readonly Dictionary<int, SharedDefinition> _latestByBodyHash = [];
    private readonly List<SharedDefinition?> _byId = [];
    private readonly Stack<int> _freeIds = [];
    private readonly Stack<ClientStatement> _spares = [];

    internal MemoryBudget Memory => memory;

    internal IdleUnnamedStatements IdleUnnamed { get; } = new(StatementLimits.MaxIdleUnnamedBytes / reactorCount);

    /// <summary>The number of clients that have an array for unpacked statements.</summary>
    internal int UnpackedClientCount { get; set; }

    /// <summary>
    /// Further clients must keep no objects between leases. Thousands of them would survive each garbage collection,
    /// and prolong it.
    /// </summary>
    internal bool HasManyUnpacked => UnpackedClientCount > MaxSpareCount;

    internal int Count => _byValue.Count;

    internal SharedDefinition this[int id] => _byId[id]!;

    /// <summary>A definition with this text and these rules, which saves reading the text again; or null.</summary>
    internal SharedDefinition? FindByText(ReadOnlySpan<byte> body, LexerRules rules) =>
        _latestByBodyHash.TryGetValue(Statement.Hash(body), out var shared)
        && shared.Value.ParseRules == rules
        && shared.Value.SettingsAtParse is not null
        && body.SequenceEqual(shared.Value.Statement.Body)
            ? shared
            : null;

    /// <summary>Finds or adds the statement's definition, and counts one more name for it.</summary>
    internal SharedDefinition Acquire(ClientStatement statement)
    {
        if (!_byValue.TryGetValue(statement.Definition, out var shared))
        {
            if (!_freeIds.TryPop(out var id))
            {
                id = _byId.Count;
                _byId.Add(null);
            }

            _byId[id] = shared = new SharedDefinition(id, statement.Definition);
            _byValue.Add(shared.Value, shared);
            memory.Charge(GetSize(shared, includesText: statement.Statement.AddDefinitions(1) == 1));
        }

        if (statement.Analysis.HasValue)
            shared.Analysis = statement.Analysis;
        _latestByBodyHash[statement.Statement.BodyHash] = shared;
        shared.NameCount++;
        return shared;
    }

    internal void Release(SharedDefinition shared)
    {
        if (--shared.NameCount > 0)
            return;
        _byValue.Remove(shared.Value);
        _latestByBodyHash.Remove(shared.Value.Statement.BodyHash);
        _byId[shared.Id] = null;
        _freeIds.Push(shared.Id);
        memory.Release(GetSize(shared, includesText: shared.Value.Statement.AddDefinitions(-1) == 0));
    }

    internal ClientStatement Rent() => _spares.TryPop(out var spare) ? spare : new ClientStatement();

    internal void Return(ClientStatement statement)
    {
        statement.Reset();
        if (_spares.Count < MaxSpareCount)
            _spares.Push(statement);
    }

    private static int GetSize(SharedDefinition shared, bool includesText) =>
        OverheadBytes
        + (shared.Value.LongName?.Length ?? 0)
        + (includesText ? OverheadBytes + shared.Value.Statement.Body.Length : 0);
}
