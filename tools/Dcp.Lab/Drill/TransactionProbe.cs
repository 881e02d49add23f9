using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Lab.Drill;

/// <summary>
/// Clients that run three-statement transactions in a loop and record which commits were acknowledged. A connection
/// that closes before a transaction begins is not a failure, because a driver's pool would open another. Any thread.
/// </summary>
internal sealed class TransactionProbe(TimeProvider clock)
{
    private const int Clients = 4;

    /// <summary>Shorter than the drill's timeout for the response.</summary>
    private static readonly TimeSpan s_countTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_thinkTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    private static readonly IPEndPoint s_address = new(LabPlan.Vip, LabPlan.PoolerPort);
    private static readonly IPEndPoint s_database = new(LabPlan.DatabaseAddress, LabPlan.DatabasePort);

    private readonly Lock _gate = new();
    private readonly List<long> _confirmed = [];

    // Each run uses its own range of IDs. Recreating the table would block on the locks of transactions whose host was
    // killed.
    private readonly long _firstId = clock.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
    private long _nextId;
    private TimeSpan _timeout = TimeSpan.FromSeconds(5);

    /// <summary>Counted since <see cref="Begin"/>.</summary>
    internal int Failed { get; private set; }

    internal int InDoubt { get; private set; }

    internal int Restarted { get; private set; }

    internal string? LastError { get; private set; }

    internal int Committed
    {
        get
        {
            lock (_gate)
                return _confirmed.Count;
        }
    }

    /// <param name="timeout">The timeout for a transaction's responses. TCP takes many minutes to detect a dead
    /// host.</param>
    internal void Begin(TimeSpan timeout)
    {
        lock (_gate)
        {
            _timeout = timeout;
            _confirmed.Clear();
            Failed = InDoubt = Restarted = 0;
            LastError = null;
        }
    }

    /// <summary>Creates the table over a direct connection to the database.</summary>
    internal static async Task PrepareAsync(CancellationToken cancellation)
    {
        using var client = await SimpleQueryClient.ConnectAsync(
            new(s_database, LabPlan.User, LabPlan.DatabaseName, null, "dcp"),
            cancellation
        );
        await client.QueryAsync("create table if not exists drill (id bigint primary key)", cancellation);
    }

    internal Task RunAsync(CancellationToken cancellation) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RunClientAsync(cancellation)));

    /// <summary>Counts committed rows that are missing from the database; null if it cannot be queried.</summary>
    internal async Task<int?> CountLostAsync(CancellationToken cancellation)
    {
        long[] confirmed;
        lock (_gate)
            confirmed = [.. _confirmed];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_countTimeout);
        try
        {
            using var client = await SimpleQueryClient.ConnectAsync(
                new(s_database, LabPlan.User, LabPlan.DatabaseName, null, "dcp"),
                limit.Token
            );
            var result = await client.QueryAsync($"select id from drill where id > {_firstId}", limit.Token);
            HashSet<long> storedIds = [.. result.Rows.Select(row => long.Parse(row[0]!, CultureInfo.InvariantCulture))];
            return confirmed.Count(id => !storedIds.Contains(id));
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
            if (client is null)
            {
                await Task.Delay(s_retryDelay, clock, cancellation);
            }
            else if (await TransactAsync(client))
            {
                await Task.Delay(s_thinkTime, clock, cancellation);
            }
            else
            {
                client.Dispose();
                client = null;
            }
        }

        client?.Dispose();
    }

    private async Task<SimpleQueryClient?> ConnectAsync()
    {
        using CancellationTokenSource limit = new(s_connectTimeout, clock);
        try
        {
            return await SimpleQueryClient.ConnectAsync(
                new(s_address, LabPlan.User, LabPlan.DatabaseName, null, "dcp"),
                limit.Token
            );
        }
        catch (Exception e) when (IsFailure(e))
        {
            return null;
        }
    }

    /// <summary>Returns false if the connection has become unusable.</summary>
    private async Task<bool> TransactAsync(SimpleQueryClient client)
    {
        TimeSpan timeout;
        lock (_gate)
            timeout = _timeout;
        using CancellationTokenSource limit = new(timeout, clock);
        var id = _firstId + Interlocked.Increment(ref _nextId);
        var hasBegun = false;
        var hasCommitted = false;
        try
        {
            await client.QueryAsync("begin", limit.Token);
            hasBegun = true;
            await client.QueryAsync($"insert into drill values ({id})", limit.Token);
            hasCommitted = true;
            await client.QueryAsync("commit", limit.Token);
            lock (_gate)
                _confirmed.Add(id);
            return true;
        }
        catch (Exception e) when (IsFailure(e))
        {
            lock (_gate)
            {
                if (!hasBegun)
                    Restarted++;
                else
                    Failed++;
                if (hasCommitted)
                    InDoubt++;
                LastError = e.Message;
            }

            return false;
        }
    }

    private static bool IsFailure(Exception e) =>
        e is SocketException or IOException or ServerErrorException or OperationCanceledException;
}
