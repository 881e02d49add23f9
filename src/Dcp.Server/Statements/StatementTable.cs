using System.Globalization;

namespace Dcp.Server.Statements;

/// <summary>
/// Finds the shared <see cref="Statement"/> for a text. The table has only weak references. A statement that no client
/// and no server uses is collected, and its place is freed when the table would otherwise grow. Any thread.
/// </summary>
internal sealed class StatementTable
{
    private const int FirstSweep = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Slot> _slots = [];
    private long _last;
    private long _schema;
    private int _count;
    private int _sweepAt = FirstSweep;

    /// <summary>The number of statements in the table, including collected ones whose place is not free yet.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
                return _count;
        }
    }

    /// <summary>A statement that <see cref="Intern"/> gives to no other client.</summary>
    internal Statement CreatePrivate(ReadOnlySpan<byte> body) => new(NextNumber(), null, 0, body) { IsPrivate = true };

    /// <summary>
    /// Notes a change of the schema. A client that prepares a text from now on gets a new statement, and leaves the
    /// servers' old copies to the clients that prepared them.
    /// </summary>
    internal void SchemaChanged()
    {
        lock (_gate)
            _schema++;
    }

    /// <summary>The statement for this text and scope.</summary>
    internal Statement Intern(ReadOnlySpan<byte> body, string? scope)
    {
        var hash = HashOf(body, scope);
        lock (_gate)
        {
            _slots.TryGetValue(hash, out var first);
            for (var slot = first; slot is not null; slot = slot.Next)
            {
                if (
                    slot.Statement.TryGetTarget(out var found)
                    && !found.IsRetired
                    && found.Schema == _schema
                    && found.Scope == scope
                    && body.SequenceEqual(found.Body)
                )
                    return found;
            }

            if (_count >= _sweepAt)
            {
                Sweep();
                _slots.TryGetValue(hash, out first);
            }

            Statement statement = new(NextNumber(), scope, _schema, body);
            _slots[hash] = new Slot(new WeakReference<Statement>(statement), first);
            _count++;
            return statement;
        }
    }

    /// <summary>Frees the places of statements that are collected, or that no client gets any more.</summary>
    internal void Sweep()
    {
        lock (_gate)
        {
            var live = 0;
            foreach (var hash in _slots.Keys.ToArray())
            {
                Slot? kept = null;
                for (var slot = _slots[hash]; slot is not null; slot = slot.Next)
                {
                    if (
                        !slot.Statement.TryGetTarget(out var statement)
                        || statement.IsRetired
                        || statement.Schema != _schema
                    )
                        continue;
                    kept = new Slot(slot.Statement, kept);
                    live++;
                }

                if (kept is null)
                    _slots.Remove(hash);
                else
                    _slots[hash] = kept;
            }

            _count = live;
            _sweepAt = Math.Max(FirstSweep, 2 * live);
        }
    }

    private string NextNumber() => Interlocked.Increment(ref _last).ToString(CultureInfo.InvariantCulture);

    private static int HashOf(ReadOnlySpan<byte> body, string? scope)
    {
        HashCode hash = new();
        hash.AddBytes(body);
        hash.Add(scope);
        return hash.ToHashCode();
    }

    /// <summary>One of the statements with the same hash.</summary>
    private sealed record Slot(WeakReference<Statement> Statement, Slot? Next);
}
