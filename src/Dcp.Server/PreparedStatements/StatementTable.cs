using System.Globalization;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Finds the shared <see cref="Statement"/> for a text. The table has only weak references. A statement that no client
/// and no server uses is collected, and its slot is freed when the table would otherwise grow. Any thread.
/// </summary>
internal sealed class StatementTable
{
    private const int InitialSweepThreshold = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Slot> _slotsByHash = [];
    private long _lastNameNumber;
    private long _schemaVersion;
    private int _count;
    private int _sweepThreshold = InitialSweepThreshold;

    /// <summary>The number of statements in the table, including collected ones whose slot is not free yet.</summary>
    internal int Count
    {
        get
        {
            lock (_lock)
                return _count;
        }
    }

    /// <summary>A statement that <see cref="Intern"/> gives to no other client.</summary>
    internal Statement CreatePrivate(ReadOnlySpan<byte> body) =>
        new(NextNameSuffix(), null, 0, body) { IsPrivate = true };

    /// <summary>
    /// Records a change of the schema. A client that prepares a text from now on gets a new statement, and leaves the
    /// old server statements to the clients that prepared them.
    /// </summary>
    internal void OnSchemaChanged()
    {
        lock (_lock)
            _schemaVersion++;
    }

    /// <summary><see cref="Intern"/> would return this statement for its text and key.</summary>
    internal bool IsCurrent(Statement statement) =>
        !statement.IsPrivate && !statement.IsRetired && statement.SchemaVersion == Volatile.Read(ref _schemaVersion);

    /// <summary>The statement for this text and settings key; null if the table has none.</summary>
    internal Statement? Find(ReadOnlySpan<byte> body, string? settingsKey)
    {
        var hash = ComputeHash(body, settingsKey);
        lock (_lock)
            return Find(hash, body, settingsKey);
    }

    /// <summary>Finds or adds the statement for this text and settings key.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body, string? settingsKey)
    {
        var hash = ComputeHash(body, settingsKey);
        lock (_lock)
        {
            if (Find(hash, body, settingsKey) is { } found)
                return found;

            if (_count >= _sweepThreshold)
                Sweep();

            Statement statement = new(NextNameSuffix(), settingsKey, _schemaVersion, body);
            _slotsByHash[hash] = new Slot(
                new WeakReference<Statement>(statement),
                _slotsByHash.GetValueOrDefault(hash)
            );
            _count++;
            return statement;
        }
    }

    /// <summary>Frees the slots of statements that are collected, retired or from an older schema version.</summary>
    internal void Sweep()
    {
        lock (_lock)
        {
            var liveCount = 0;
            foreach (var hash in _slotsByHash.Keys.ToArray())
            {
                Slot? liveChain = null;
                for (var slot = _slotsByHash[hash]; slot is not null; slot = slot.Next)
                {
                    if (GetCurrent(slot) is null)
                        continue;
                    liveChain = new Slot(slot.Statement, liveChain);
                    liveCount++;
                }

                if (liveChain is null)
                    _slotsByHash.Remove(hash);
                else
                    _slotsByHash[hash] = liveChain;
            }

            _count = liveCount;
            _sweepThreshold = Math.Max(InitialSweepThreshold, 2 * liveCount);
        }
    }

    private Statement? Find(int hash, ReadOnlySpan<byte> body, string? settingsKey)
    {
        for (_slotsByHash.TryGetValue(hash, out var slot); slot is not null; slot = slot.Next)
        {
            if (GetCurrent(slot) is { } found && found.SettingsKey == settingsKey && body.SequenceEqual(found.Body))
                return found;
        }

        return null;
    }

    private Statement? GetCurrent(Slot slot) =>
        slot.Statement.TryGetTarget(out var statement) && IsCurrent(statement) ? statement : null;

    private string NextNameSuffix() =>
        Interlocked.Increment(ref _lastNameNumber).ToString(CultureInfo.InvariantCulture);

    private static int ComputeHash(ReadOnlySpan<byte> body, string? settingsKey) =>
        HashCode.Combine(Statement.Hash(body), settingsKey);

    /// <summary>One of the statements with the same hash.</summary>
    private sealed record Slot(WeakReference<Statement> Statement, Slot? Next);
}
