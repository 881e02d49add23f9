using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The present <see cref="KnownNames"/> of one database. dcp reads its catalogue on a server that a client gives back:
/// soon after a client has changed a function or called an unknown one, and every ten seconds for changes outside dcp.
/// Until then, a change puts only the names in doubt that it touches. Any thread, unless a member says otherwise.
/// </summary>
internal sealed class KnownEffects
{
    /// <summary>
    /// Time between two readings. With the wait below and the reading itself, that makes ten seconds.
    /// </summary>
    private static readonly TimeSpan s_between = TimeSpan.FromSeconds(8.5);

    /// <summary>Time for which a reading is put off while clients wait for a server.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(1);

    /// <summary>The least pause after a reading, as a multiple of the time that it took.</summary>
    private const int LongestShare = 100;

    /// <summary>Limit of the names that are remembered as being no functions.</summary>
    private const int MostAbsent = 10_000;

    private readonly Lock _gate = new();
    private readonly CatalogueReader _reader = new();

    /// <summary>Changes by clients that the last reading may not have seen.</summary>
    private readonly List<SchemaChanges> _pending = [];

    /// <summary>
    /// The names that harmless changes have touched. They may use what a later change gives an effect.
    /// </summary>
    private readonly HashSet<ulong> _calm = [];

    /// <summary>Unknown names that clients have called since the last reading began.</summary>
    private HashSet<ulong> _missed = [];
    private HashSet<ulong> _absent = [];

    private volatile KnownNames _names;
    private volatile bool _isStale = true;
    private volatile bool _knowsSettings;
    private long _readings;
    private long _lookAt;
    private long _soonest;
    private int _isAsked;

    internal KnownEffects() => _names = KnownNames.Unread(Custom);

    internal KnownNames Names => _names;

    /// <summary>The custom settings that the database's clients and functions have named.</summary>
    internal CustomNames Custom { get; } = new();

    /// <summary><see cref="Custom"/> has the settings of the functions that existed at some time.</summary>
    internal bool KnowsSettings => _knowsSettings;

    /// <summary>No server has been asked.</summary>
    internal bool IsUnknown => Volatile.Read(ref _readings) == 0;

    /// <summary>Notes a change that a client is about to make.</summary>
    /// <param name="changes">The changes of its lease so far; null if there were none.</param>
    internal SchemaChanges Touch(SchemaChanges? changes, SchemaChange change)
    {
        lock (_gate)
        {
            if (changes is null)
                _pending.Add(changes = new SchemaChanges());

            changes.All.Add(change);
            var before = _names;
            _names = With(before, change);
            changes.Matter |= !ReferenceEquals(before, _names);
            return changes;
        }
    }

    /// <summary>Notes that these changes are committed or rolled back, so the next reading sees their result.</summary>
    internal void Done(SchemaChanges changes)
    {
        lock (_gate)
            changes.DoneAfter = _readings;

        if (changes.Matter)
            LookSoon();
    }

    /// <summary>Notes names that a client has called, and that the last reading did not have.</summary>
    /// <returns>True if one of them is new.</returns>
    internal bool Missed(ulong[] keys)
    {
        bool isNew;
        lock (_gate)
        {
            var before = _missed.Count;
            if (before < MostAbsent)
                _missed.UnionWith(keys);

            isNew = _missed.Count > before;
        }

        LookSoon();
        return isNew;
    }

    /// <summary>
    /// Looks for custom settings in functions that no reading has seen. No query lists these settings, so a client
    /// would lose one whose name is unknown. The server is in sync and the caller's.
    /// </summary>
    internal async Task GuessSettingsAsync(ServerConnection server)
    {
        var answer = await ServerQuery.AskAsync(server, SchemaQuestion.CustomSettings);
        foreach (var row in answer.Rows)
        {
            if (row is [{ } name])
                Custom.Add(name);
        }

        _knowsSettings |= server.IsUsable;
    }

    /// <summary>Makes the next reading due as soon as the pause after the last one allows.</summary>
    internal void LookSoon()
    {
        _isStale = true;
        Volatile.Write(ref _lookAt, Volatile.Read(ref _soonest));
    }

    /// <summary>
    /// A reading is due, on a server that is about to return to this pool. If clients are waiting for it, only after a
    /// longer delay.
    /// </summary>
    internal bool IsDue(Pool pool, long now)
    {
        var since = Volatile.Read(ref _lookAt);
        if (now < since || Volatile.Read(ref _isAsked) != 0)
            return false;

        // A standby may not have a recent change yet.
        if (_isStale && pool.Database.Main is not null)
            return false;

        return _isStale || !pool.HasWaiters || pool.Reactors[0].Elapsed(since, now) > s_longestWait;
    }

    /// <summary>
    /// Reads the catalogue on this server, which is in sync and the caller's. False if the server can no longer be
    /// used.
    /// </summary>
    /// <param name="isFirst">A client waits for the server, so a large catalogue is left for later.</param>
    internal async Task<bool> AskAsync(ServerConnection server, bool isFirst = false)
    {
        if (Interlocked.Exchange(ref _isAsked, 1) != 0)
            return true;

        var reactor = server.Reactor;
        var began = reactor.Clock.GetTimestamp();
        var isDone = false;
        try
        {
            (isDone, var isSurprise) = await ReadAsync(server, isFirst);

            // In a quiet database the change may be hours old, and the last client may have met it on this server.
            return server.IsUsable && (!isSurprise || await Cleaning.RunAsync(server, keepsSequences: true) is null);
        }
        finally
        {
            var now = reactor.Clock.GetTimestamp();
            var pause = (now - began) * (isDone ? _reader.Pause : 1);
            var retry = now + reactor.ToTicks(_reader.Backoff);
            var usual = Math.Max(Math.Max(began + reactor.ToTicks(s_between), now + pause), retry);

            // A server that was lost may have taken any time.
            var soonest =
                !server.IsUsable ? usual
                : isDone ? Math.Max(now + ((now - began) * LongestShare), retry)
                : retry;
            Volatile.Write(ref _soonest, Math.Min(soonest, usual));
            _isStale |= !isDone && server.IsUsable;
            Volatile.Write(ref _lookAt, _isStale ? _soonest : usual);
            Volatile.Write(ref _isAsked, 0);
        }
    }

    /// <summary>The operator's statements about the functions of an entry.</summary>
    internal static Declarations DeclarationsOf(DatabaseConfig entry) =>
        new(
            entry.HarmlessFunctions.Text,
            entry.Reads.ReadFunctions.Text,
            entry.Reads.WriteFunctions.Text,
            entry.Reads.Mode != ReadsMode.Off
        );

    /// <returns>
    /// Not done if the reading was put off, or should be tried again. A surprise is a change that no client has made.
    /// </returns>
    private async Task<(bool IsDone, bool IsSurprise)> ReadAsync(ServerConnection server, bool isFirst)
    {
        var database = server.Pool.Database.Main ?? server.Pool.Database;
        var declarations = DeclarationsOf(database.Config);
        var isOnPrimary = server.Pool.Database.Main is null;
        long number;
        HashSet<ulong> missed;
        bool isRoutine;
        lock (_gate)
        {
            (number, missed, _missed) = (++_readings, _missed, []);
            (isRoutine, _isStale) = (!_isStale, false);
        }

        var reads = declarations.RoutesReads ? StandbyReads.Of(database, server.Pool.Set) : null;
        if (reads is not null && server.Dialect.HasFollowerReads)
            await reads.LearnAsync(server);

        var read = isRoutine ? await _reader.TryConfirmAsync(server, declarations) : null;
        read ??= await _reader.ReadAsync(server, declarations, isFirst);
        if (read is null)
            return (false, false);

        if (read.IsNew)
            reads?.Refused.Clear();

        Apply(read, number, missed, isOnPrimary);
        return (true, isRoutine && read.IsNew);
    }

    /// <param name="number">The number of the reading.</param>
    /// <param name="missed">The unknown names that clients had called before it.</param>
    private void Apply(Catalogue read, long number, HashSet<ulong> missed, bool isOnPrimary)
    {
        lock (_gate)
        {
            var done = isOnPrimary ? _pending.RemoveAll(changes => changes.DoneAfter < number) : 0;
            if (!read.IsNew && done == 0 && missed.Count == 0)
                return;

            _absent = [.. _absent.Count < MostAbsent ? _absent : [], .. isOnPrimary ? missed : []];
            _calm.Clear();
            var names = read.NamesWith(_absent, Custom);
            foreach (var change in _pending.SelectMany(changes => changes.All))
                names = With(names, change);

            _names = names;
            _knowsSettings = true;
        }
    }

    private KnownNames With(KnownNames names, SchemaChange change)
    {
        var passed = change.Effects & (StateEffects.Unknown | StateEffects.Rescopes);
        if (passed != StateEffects.None && _calm.Count > 0)
            names = names.With(new SchemaChange([.. _calm], passed, IsOfFunction: false));

        if ((passed & StateEffects.Unknown) != 0)
            _calm.Clear();
        else
            _calm.UnionWith(change.Targets);

        return names.With(change);
    }
}

/// <summary>The changes of the schema in one lease. Under the lock of <see cref="KnownEffects"/>.</summary>
internal sealed class SchemaChanges
{
    internal List<SchemaChange> All { get; } = [];

    /// <summary>One of them has put a name in doubt, or defined a function.</summary>
    internal bool Matter { get; set; }

    /// <summary>The number of readings that had begun when the lease ended.</summary>
    internal long DoneAfter { get; set; } = long.MaxValue;
}
