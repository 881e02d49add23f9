using System.Collections.Concurrent;
using System.Net;
using Dcp.Net;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Ends a <see cref="ChangeDetector"/>'s doubt, on a server that a client still holds. A primary refreshes the
/// catalog's copy. A standby may have older code than the copy, so it only compares a checksum. Constant DDL must not
/// keep a host busy with either, so each has a budget of rows. Any thread.
/// </summary>
internal sealed class LeaseRefresh(SchemaCache cache, SchemaLoader loader)
{
    /// <summary>The database needs about 2 % of a core for this.</summary>
    private const int RowsPerSecond = 20_000;

    /// <summary>Planning the queries takes as long as reading this many rows.</summary>
    private const int RowsPerRefresh = 5_000;

    /// <summary>A refresh that only compares a prepared checksum costs this, and a fifth of its rows.</summary>
    private const int RowsPerConfirmation = 400;

    /// <summary>Each restart makes a new host. A forgotten one costs its new servers one more read.</summary>
    private const int MaxHosts = 256;

    /// <summary>A migration's first steps each get their refresh.</summary>
    private static readonly TimeSpan s_maxDebt = TimeSpan.FromSeconds(2);

    /// <summary>A standby that differs is asked again after this time, or after it has reported a change.</summary>
    private static readonly TimeSpan s_comparisonInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<((long, string)?, EndPoint?), HostCode> _hosts = new();
    private volatile Source? _source;
    private volatile Start? _lastStart;
    private volatile bool _wasConfirmed;

    /// <summary>The time from which the next read of a plain table is checked (timestamp).</summary>
    internal long NextSampleAt { get; private set; }

    /// <summary>The size of the catalog.</summary>
    private int RowCount => Math.Max(loader.RowCount, cache.Effects.NameCount);

    /// <summary>
    /// A temporary table leaves a doubt on the server that has made it, whose later writers count as unreadable code.
    /// The budget allows ten times as many checksums as whole refreshes, so those end such doubts sooner.
    /// </summary>
    internal static bool ExpectsNoChange(ServerConnection server) =>
        server.Detector is { Host.WasDoubtNeedless: true, UnknownCalls: [] };

    internal void OnSampled(Reactor reactor) => NextSampleAt = reactor.Now + reactor.ToClockTicks(s_sampleInterval);

    /// <summary>A server that has not told its origin counts as one of the last host at its address.</summary>
    internal HostCode FindHost(ServerConnection server)
    {
        if (server.Detector.Origin is not { } origin)
            return _hosts.GetOrAdd((null, server.EndPoint), static _ => new());

        if (_hosts.Count > MaxHosts)
            _hosts.Clear();
        return _hosts[(null, server.EndPoint)] = _hosts.GetOrAdd((origin.Instance, null), static _ => new());
    }

    /// <summary>Records that a refresh begins on this server.</summary>
    internal void OnStarted(ServerConnection server) =>
        (_lastStart, _wasConfirmed) = (new(server.Detector.Host, LogicalClock.Next()), false);

    /// <summary>Records that the copy equals the catalog on the server of the running refresh.</summary>
    /// <param name="wasConfirmed">The refresh has left the copy as it was.</param>
    internal void OnLoaded(ServerConnection server, long checksum, bool wasConfirmed)
    {
        var (host, moment) = _lastStart!;
        (host.Last, _wasConfirmed) = (new(moment, server.Reactor.Now, checksum), wasConfirmed);
        if (!wasConfirmed || server.InRecovery != true)
            _source = new(host, server.Detector.Origin, checksum);
    }

    /// <summary>The copy has the code that the server's host had at this moment, or later.</summary>
    internal bool Covers(ServerConnection server, long moment) =>
        (_source, server.Detector.Host) is ({ } source, { Last: { } reading } host)
        && reading.Moment >= moment
        && reading.Checksum == source.Checksum
        && (host == source.Host || server.InRecovery == true);

    /// <summary>Awaits or runs a read that begins after this moment. True if it has run on this server.</summary>
    internal async Task<bool> TryRunAsync(ServerConnection server, long moment, bool ignoresBudget)
    {
        // The first refresh that it meets may have begun too early. One on another host may never end.
        for (var i = 0; i < 3 && !Covers(server, moment); i++)
        {
            var mayRun = ignoresBudget || MayRun(server);
            if (!MayRefresh(server))
                return mayRun && IsComparisonDue(server, moment) && await CompareAsync(server);
            if (!cache.Check.IsRunning)
                return mayRun && await RefreshAsync(server);
            if (
                _lastStart is not { } start
                || start.Host != server.Detector.Host
                || (!mayRun && (cache.IsLoading || start.Moment < moment))
            )
                break;

            await cache.Check.Completion;
        }

        return false;
    }

    /// <summary>A read that loses its server also loses the client, so a failed one is repeated elsewhere.</summary>
    private bool MayRun(ServerConnection server) =>
        !cache.IsLoading
        && !loader.HasTransientFailure
        && server.Detector.Host.PaidAt <= server.Reactor.Now + server.Reactor.ToClockTicks(s_maxDebt);

    /// <summary>Separate systems behind one entry would keep replacing each other's copy.</summary>
    private bool MayRefresh(ServerConnection server) =>
        server.Pool.Database.Parent is null
        && (
            _source is not { } source
            || source.Host == server.Detector.Host
            || (
                server.InRecovery != true
                && !(source.Origin is { } origin && server.Detector.Origin?.HasOtherIdentity(origin) == true)
            )
        );

    private static long GetCost(ServerConnection server, int rowCount) =>
        server.Reactor.ToClockTicks(TimeSpan.FromSeconds((double)rowCount / RowsPerSecond));

    private static bool IsComparisonDue(ServerConnection server, long moment) =>
        server.InRecovery == true
        && (
            server.Detector.Host.Last is not { } last
            || last.Moment < moment
            || server.Reactor.Elapsed(last.ReadAt, server.Reactor.Now) >= s_comparisonInterval
        );

    private async Task<bool> RefreshAsync(ServerConnection server)
    {
        // The first change after a quiet time also starts the check of columns and defaults.
        var (host, changeCount) = (server.Detector.Host, cache.ChangeCount);
        server.HasAltered |= host.QuietAt <= server.Reactor.Now && server.Detector.HasRelationDoubt;
        var (rowCount, concernsRelations) = (RowCount, server.Detector.UnknownCalls is []);
        if (!await TryBeginAsync(server))
            return false;

        host.QuietAt = host.PaidAt;
        await cache.RefreshAsync(server, RefreshOccasion.Lease);
        if (concernsRelations)
            host.WasDoubtNeedless = cache.ChangeCount == changeCount;
        if (_wasConfirmed)
            host.PaidAt -= GetCost(server, RowsPerRefresh + rowCount - RowsPerConfirmation - (rowCount / 5));
        return true;
    }

    private async Task<bool> CompareAsync(ServerConnection server)
    {
        if (!await TryBeginAsync(server))
            return false;

        var (host, moment) = (server.Detector.Host, LogicalClock.Next());
        var sql = CatalogQueries.SelectChangeSummary(sinceXid: null);
        var result = await CatalogReader.QueryAsync(server, sql, server.Pool.Settings.EffectiveConnectTimeout);
        if (result.Error is not null)
            return true;

        // The standby may be ahead of the copy.
        var checksum = SchemaLoader.SumReadCode(result.Rows);
        if (checksum != _source?.Checksum && checksum != host.Last?.Checksum)
            cache.ScheduleRefresh();
        host.Last = new(moment, server.Reactor.Now, checksum);
        return true;
    }

    /// <summary>Charges the budget. False if the server is lost.</summary>
    private async Task<bool> TryBeginAsync(ServerConnection server)
    {
        var host = server.Detector.Host;
        host.PaidAt = Math.Max(host.PaidAt, server.Reactor.Now) + GetCost(server, RowsPerRefresh + RowCount);
        await ServerQuery.ReadNotificationsAsync(server);
        return server.IsUsable;
    }

    /// <summary>The host that the copy is from.</summary>
    private sealed record Source(HostCode Host, ServerOrigin? Origin, long Checksum);

    private sealed record Start(HostCode Host, long Moment);
}
