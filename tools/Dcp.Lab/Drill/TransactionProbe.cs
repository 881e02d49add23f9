using System.Globalization;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// Clients that run transactions in a loop and record which commits were acknowledged. Every transaction updates the
/// same row, so a lock that outlives its client stops them all. A client reconnects after any error. Any thread.
/// </summary>
/// <param name="lockHoldTime">Long enough that the row is nearly always locked when a fault strikes.</param>
internal sealed class TransactionProbe(SimpleQuerySettings poolerSettings, TimeSpan lockHoldTime, TimeProvider clock)
{
    private const int Clients = 4;

    /// <summary>The time allowed for counting lost rows. Shorter than the drill's timeout for a report.</summary>
    private static readonly TimeSpan s_countTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_thinkTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<long> _committedIds = [];

    // Each run uses its own range of IDs and its own counter, so that it never waits for the locks of an earlier run.
    private readonly long _firstId = clock.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
    private long _lastIdOffset;
    private ClientErrors _errors;
    private TimeSpan _transactionTimeout = TimeSpan.FromSeconds(5);

    internal GapTimer CommitGaps { get; } = new(clock);

    /// <summary>Counted since <see cref="BeginMeasurement"/>.</summary>
    internal ClientErrors Errors
    {
        get
        {
            lock (_gate)
                return _errors;
        }
    }

    internal string? LastError { get; private set; }

    internal int CommittedCount
    {
        get
        {
            lock (_gate)
                return _committedIds.Count;
        }
    }

    /// <param name="timeout">The timeout for a transaction's responses. TCP takes many minutes to detect a dead
    /// host.</param>
    internal void BeginMeasurement(TimeSpan timeout)
    {
        lock (_gate)
        {
            _transactionTimeout = timeout;
            _committedIds.Clear();
            _errors = default;
            CommitGaps.Reset();
            LastError = null;
        }
    }

    /// <summary>Creates the tables and the contended row.</summary>
    internal async Task PrepareAsync(SimpleQuerySettings database, CancellationToken cancellation)
    {
        using var client = await SimpleQueryClient.ConnectAsync(database, cancellation);
        await client.QueryAsync(
            $"""
            set role {LabPlan.User};
            create table if not exists drill (id bigint primary key);
            create table if not exists drill_counter (id bigint primary key, n bigint);
            insert into drill_counter values ({_firstId}, 0)
            """,
            cancellation
        );
    }

    internal Task RunAsync(CancellationToken cancellation) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RunClientAsync(cancellation)));

    /// <summary>Counts committed rows that are missing from the database; null if it cannot be queried.</summary>
    internal async Task<int?> CountLostRowsAsync(SimpleQuerySettings database, CancellationToken cancellation)
    {
        long[] committedIds;
        lock (_gate)
            committedIds = [.. _committedIds];
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeoutSource.CancelAfter(s_countTimeout);
        try
        {
            using var client = await SimpleQueryClient.ConnectAsync(database, timeoutSource.Token);
            var result = await client.QueryAsync($"select id from drill where id > {_firstId}", timeoutSource.Token);
            HashSet<long> storedIds = [.. result.Rows.Select(row => long.Parse(row[0]!, CultureInfo.InvariantCulture))];
            return committedIds.Count(id => !storedIds.Contains(id));
        }
        catch (Exception e) when (IsFailure(e) && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task RunClientAsync(CancellationToken cancellation)
    {
        SimpleQueryClient? client = null;
        while (!cancellation.IsCancellationRequested)
        {
            client ??= await ConnectAsync();
            if (client is not null && !await TryRunTransactionAsync(client))
            {
                client.Dispose();
                client = null;
            }

            await Task.Delay(client is null ? s_retryDelay : s_thinkTime, clock, cancellation);
        }

        client?.Dispose();
    }

    private async Task<SimpleQueryClient?> ConnectAsync()
    {
        using CancellationTokenSource timeoutSource = new(s_connectTimeout, clock);
        try
        {
            return await SimpleQueryClient.ConnectAsync(poolerSettings, timeoutSource.Token);
        }
        catch (Exception e) when (IsFailure(e))
        {
            RecordError(new(Connect: 1), e);
            return null;
        }
    }

    /// <summary>Returns false if the connection has become unusable.</summary>
    private async Task<bool> TryRunTransactionAsync(SimpleQueryClient client)
    {
        TimeSpan timeout;
        lock (_gate)
            timeout = _transactionTimeout;
        using CancellationTokenSource timeoutSource = new(timeout, clock);
        var id = _firstId + Interlocked.Increment(ref _lastIdOffset);
        ClientErrors stepError = new(Begin: 1);
        try
        {
            await client.QueryAsync("begin", timeoutSource.Token);
            stepError = new(Statement: 1);
            await client.QueryAsync($"update drill_counter set n = n + 1 where id = {_firstId}", timeoutSource.Token);
            await Task.Delay(lockHoldTime, clock, CancellationToken.None);
            await client.QueryAsync($"insert into drill values ({id})", timeoutSource.Token);
            stepError = new(Commit: 1);
            await client.QueryAsync("commit", timeoutSource.Token);
            lock (_gate)
                _committedIds.Add(id);
            CommitGaps.RecordSuccess();
            return true;
        }
        catch (Exception e) when (IsFailure(e))
        {
            RecordError(stepError, e);
            return false;
        }
    }

    private void RecordError(ClientErrors stepError, Exception error)
    {
        lock (_gate)
        {
            _errors = _errors.Add(stepError);
            LastError = error.Message;
        }
    }

    internal static bool IsFailure(Exception e) =>
        e is SocketException or IOException or ServerErrorException or OperationCanceledException;
}
