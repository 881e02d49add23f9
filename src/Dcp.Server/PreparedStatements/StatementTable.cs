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
    private readonly Dictionary<int, Slot> _slots = [];
    private long _lastNumber;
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
    internal Statement CreatePrivate(ReadOnlySpan<byte> body) => new(NextNumber(), null, 0, body) { IsPrivate = true };

    /// <summary>
    /// Records a change of the schema. A client that prepares a text from now on gets a new statement, and leaves the
    /// servers' old copies to the clients that prepared them.
    /// </summary>
    internal void OnSchemaChanged()
    {
        lock (_lock)
            _schemaVersion++;
    }

    /// <summary>The statement for this text and scope.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body, string? scope)
    {
        var hash = ComputeHash(body, scope);
        lock (_lock)
        {
            _slots.TryGetValue(hash, out var first);
            for (var slot = first; slot is not null; slot = slot.Next)
            {
                if (
                    slot.Statement.TryGetTarget(out var found)
                    && !found.IsRetired
                    && found.SchemaVersion == _schemaVersion
                    && found.Scope == scope
                    && body.SequenceEqual(found.Body)
                )
                    return found;
            }

            if (_count >= _sweepThreshold)
            {
                Sweep();
                _slots.TryGetValue(hash, out first);
            }

            Statement statement = new(NextNumber(), scope, _schemaVersion, body);
            _slots[hash] = new Slot(new WeakReference<Statement>(statement), first);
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
            foreach (var hash in _slots.Keys.ToArray())
            {
                Slot? kept = null;
                for (var slot = _slots[hash]; slot is not null; slot = slot.Next)
                {
                    if (
                        !slot.Statement.TryGetTarget(out var statement)
                        || statement.IsRetired
                        || statement.SchemaVersion != _schemaVersion
                    )
                        continue;
                    kept = new Slot(slot.Statement, kept);
                    liveCount++;
                }

                if (kept is null)
                    _slots.Remove(hash);
                else
                    _slots[hash] = kept;
            }

            _count = liveCount;
            _sweepThreshold = Math.Max(InitialSweepThreshold, 2 * liveCount);
        }
    }

    private string NextNumber() => Interlocked.Increment(ref _lastNumber).ToString(CultureInfo.InvariantCulture);

    private static int ComputeHash(ReadOnlySpan<byte> body, string? scope)
    {
        HashCode hash = new();
        hash.AddBytes(body);
        hash.Add(scope);
        return hash.ToHashCode();
    }

    /// <summary>One of the statements with the same hash.</summary>
    private sealed record Slot(WeakReference<Statement> Statement, Slot? Next);
}
