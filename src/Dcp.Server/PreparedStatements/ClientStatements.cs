using System.Buffers;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The prepared statements of a client by its own names, and its unnamed statement. It is updated ahead of the server:
/// it changes when a request is sent, because later requests depend on it, and changes back if the request fails or is
/// skipped. For the client's reactor.
/// </summary>
/// <remarks>
/// Between leases, a name is packed: an entry in a <see cref="NameTable"/> with the id of a shared definition.
/// <see cref="Find"/> unpacks it into a pooled <see cref="ClientStatement"/>, which requests can refer to and change.
/// </remarks>
/// <param name="catalog">As in <see cref="StatementDefinition.Catalog"/>.</param>
internal sealed partial class ClientStatements(long id, StatementStore store, object? catalog = null)
{
    /// <summary>Approximate memory for an unpacked name in addition to its text, in bytes.</summary>
    private const int OverheadBytesPerName = 128;

    /// <summary>Longer names are often a hash of the text, as with pgx, and so the same for all clients.</summary>
    private const int MaxShortNameLength = 16;

    private NameTable _names = new();
    private ClientStatement[] _unpacked = [];
    private int _unpackedCount;

    /// <summary>The statement that was found last, because one request asks for it several times.</summary>
    private ClientStatement? _lastFound;

    /// <summary>The size of the statements that have no shared definition yet.</summary>
    private long _unsharedBytes;
    private long _chargedBytes;
    private bool _needsPacking;

    /// <summary>The requests of an earlier server may still refer to unpacked statements.</summary>
    private bool _hasAbandonedRequests;
    private bool _hasEnded;

    /// <summary>The client's id, which servers use to recognize its unnamed statement.</summary>
    internal long Id { get; } = id;

    internal int Count => _names.Count;

    /// <summary>Size of all statements in bytes, as if none of them were shared.</summary>
    internal long SizeInBytes { get; private set; }

    /// <summary>The statements in the order of their Parse. Only for reading, because packed ones are copies.</summary>
    internal IEnumerable<ClientStatement> All
    {
        get
        {
            for (var position = _names.GetFollowing(0); position != 0; position = _names.GetFollowing(position))
                yield return _names[position].Slot is < 0 and var slot ? _unpacked[~slot] : Read(position);
        }
    }

    internal ClientStatement? Find(ReadOnlySpan<byte> name) =>
        _lastFound is { } last && name.SequenceEqual(last.Name) ? last : FindInTable(name);

    /// <summary>
    /// The client has all of these. Otherwise a statement that executes them fails with the server's error.
    /// </summary>
    internal bool HasAllReferenced(StatementReference[] references)
    {
        foreach (var reference in references)
        {
            if (!reference.IsPrepare && Find(reference.Name) is null)
                return false;
        }

        return true;
    }

    /// <summary>Creates a statement for <see cref="Add"/>.</summary>
    internal ClientStatement Create(ReadOnlySpan<byte> name, Statement statement, LexerRules rules = default)
    {
        var created = store.Rent();
        StatementDefinition definition = new()
        {
            Statement = statement,
            Length = statement.Body.Length,
            ParseRules = rules,
            ParameterTypes = [],
            Catalog = catalog,
            LongName =
                name.Length > byte.MaxValue ? name.ToArray()
                : name.Length > MaxShortNameLength ? statement.ShareClientName(name)
                : null,
        };
        created.Initialize(this, name, StatementName.Comparer.GetHashCode(name), definition);
        return created;
    }

    /// <summary>Adds a statement. False if its name is in use.</summary>
    internal bool Add(ClientStatement statement)
    {
        if (_hasEnded || FindPosition(statement.Name, statement.NameHash) != 0)
            return false;
        var name = statement.Definition.LongName is null ? statement.Name : default;
        _names.Add(statement.NameHash, AddUnpacked(statement), name);
        SizeInBytes += GetSize(statement);
        _unsharedBytes += GetSize(statement);
        _needsPacking = true;
        UpdateCharge();
        return true;
    }

    /// <summary>Removes a name, if it still belongs to this statement.</summary>
    internal void Remove(ClientStatement statement)
    {
        if (statement.Index < 0)
            return;
        _names.Remove(statement.NameHash, ~statement.Index);
        var last = _unpacked[--_unpackedCount];
        if (last != statement)
        {
            _names.Get(last.NameHash, ~last.Index).Slot = ~statement.Index;
            _unpacked[last.Index = statement.Index] = last;
        }

        (_unpacked[_unpackedCount], _lastFound, _needsPacking) = (null!, null, true);
        SizeInBytes -= GetSize(statement);
        Detach(statement);
        UpdateCharge();
    }

    /// <summary>Removes a name between leases. False if the client does not have it.</summary>
    internal bool TryRemoveIdle(ReadOnlySpan<byte> name)
    {
        if (Find(name) is not { } statement)
            return false;
        Remove(statement);
        if (_hasAbandonedRequests)
            return true;
        store.Return(statement);
        if (_unpackedCount == 0)
            Pack();
        return true;
    }

    internal void Clear()
    {
        for (var position = _names.GetFollowing(0); position != 0; position = _names.GetFollowing(position))
        {
            if (_names[position].Slot is >= 0 and var slot)
                store.Release(store[slot]);
        }

        foreach (var statement in _unpacked.AsSpan(0, _unpackedCount))
        {
            statement.IsDeallocated = true;
            Detach(statement);
        }

        (_names, SizeInBytes) = (new(), 0);
        ClearUnpacked();
    }

    /// <summary>Reduces the client's memory to what it needs while it is idle.</summary>
    /// <param name="hasPendingRequests">The client leaves a server that has not answered everything.</param>
    internal void OnLeaseEnded(bool hasPendingRequests)
    {
        if (hasPendingRequests)
        {
            _hasAbandonedRequests = true;
            return;
        }

        if (_needsPacking)
            Pack();
        if (_largeBufferNode is { List: null } && (_hasUnnamedRun || !HasUnnamedBody))
            store.IdleUnnamed.Add(_largeBufferNode);
    }

    /// <summary>Packs all names. Their <see cref="ClientStatement"/> objects are invalid afterwards.</summary>
    internal void Pack()
    {
        while (_unpackedCount > 0)
        {
            var statement = _unpacked[_unpackedCount - 1];
            ref var entry = ref _names.Get(statement.NameHash, ~statement.Index);
            if (statement.Shared is not { } shared || !shared.Value.Equals(statement.Definition))
            {
                shared = store.Acquire(statement);
                Detach(statement);
            }

            (entry.Slot, entry.MinParseTick) = (shared.Id, statement.MinParseTick);
            (_unpacked[--_unpackedCount], statement.Shared, statement.Index) = (null!, null, -1);
            if (!_hasAbandonedRequests)
                store.Return(statement);
        }

        _names.Trim();
        _hasAbandonedRequests = false;
        ClearUnpacked();
    }

    /// <summary>Frees everything at the end of the session. Late replies of its server have no effect.</summary>
    internal void End()
    {
        _hasEnded = true;
        Clear();
        ClearUnnamed();
        ShrinkUnnamed();
    }

    private ClientStatement? FindInTable(ReadOnlySpan<byte> name)
    {
        if (Count == 0 || FindPosition(name, StatementName.Comparer.GetHashCode(name)) is not (> 0 and var position))
            return null;
        ref var slot = ref _names[position].Slot;
        if (slot >= 0)
            slot = AddUnpacked(Read(position));
        return _lastFound = _unpacked[~slot];
    }

    private int FindPosition(ReadOnlySpan<byte> name, int hash)
    {
        var position = _names.GetFirst(hash);
        while (position != 0 && (_names[position].Hash != hash || !StatementName.AreEqual(name, GetName(position))))
            position = _names[position].Next;
        return position;
    }

    private ReadOnlySpan<byte> GetName(int position) =>
        _names[position] switch
        {
            { NameLength: > 0 } => _names.GetName(position),
            { Slot: < 0 and var slot } => _unpacked[~slot].Name,
            { Slot: var slot } => store[slot].Value.LongName,
        };

    private ClientStatement Read(int position)
    {
        ref var entry = ref _names[position];
        var (statement, shared) = (store.Rent(), store[entry.Slot]);
        statement.Initialize(this, GetName(position), entry.Hash, shared.Value);
        (statement.Shared, statement.MinParseTick) = (shared, entry.MinParseTick);
        return statement;
    }

    /// <summary>Returns the statement's <see cref="NameTable.Entry.Slot"/>.</summary>
    private int AddUnpacked(ClientStatement statement)
    {
        if (_unpackedCount == _unpacked.Length)
        {
            store.UnpackedClientCount += _unpacked.Length == 0 ? 1 : 0;
            var larger = ArrayPool<ClientStatement>.Shared.Rent(_unpackedCount + 1);
            _unpacked.CopyTo(larger, 0);
            ArrayPool<ClientStatement>.Shared.Return(_unpacked, clearArray: true);
            _unpacked = larger;
        }

        // A single statement may stay unpacked, because many clients run the same one again.
        _needsPacking |= _unpackedCount > 0 || store.HasManyUnpacked;
        _unpacked[statement.Index = _unpackedCount++] = statement;
        return ~statement.Index;
    }

    private void ClearUnpacked()
    {
        const int MaxKeptLength = 16;
        Array.Clear(_unpacked, 0, _unpackedCount);
        if (_unpacked.Length > (_hasEnded || store.HasManyUnpacked ? 0 : MaxKeptLength))
        {
            store.UnpackedClientCount--;
            ArrayPool<ClientStatement>.Shared.Return(_unpacked);
            _unpacked = [];
        }

        (_unpackedCount, _lastFound, _needsPacking) = (0, null, false);
        UpdateCharge();
    }

    private void Detach(ClientStatement statement)
    {
        if (statement.Shared is { } shared)
            store.Release(shared);
        else
            _unsharedBytes -= GetSize(statement);
        (statement.Shared, statement.Index) = (null, -1);
    }

    private void UpdateCharge() => store.Memory.Update(ref _chargedBytes, _names.AllocatedBytes + _unsharedBytes);

    private static int GetSize(ClientStatement statement) =>
        statement.Name.Length + statement.Length + OverheadBytesPerName;
}
