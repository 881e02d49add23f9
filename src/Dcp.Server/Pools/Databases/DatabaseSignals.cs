using System.Collections.Concurrent;
using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Sizing;
using Dcp.Server.Targets;
using Dcp.Server.Targets.Checks;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks the hosts of a database for their load, on connections of its own, while one of its pools is in use and steers
/// its size (auto_pool_signals). The most loaded host counts, because it delays queries whatever their source. On the
/// first reactor, except for <see cref="Current"/>.
/// </summary>
internal sealed class DatabaseSignals(PoolSet pools, Database database)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    /// <summary>Time after the last use for which the hosts are still asked. Then a serverless one can sleep.</summary>
    private static readonly TimeSpan s_awake = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<
        EndPoint,
        (CheckMethod Method, CockroachLoad Cockroach, PostgresLoad Postgres, long At)
    > _hosts = new();
    private long? _askedAt;
    private long? _usedAt;
    private bool _isAsking;

    /// <summary>The last answer. Any thread.</summary>
    internal DatabaseSignal Current { get; private set; } = DatabaseSignal.None;

    /// <summary>Asks if it is time. Called a few times a second.</summary>
    /// <param name="isUsed">The calling pool has been used since its last call.</param>
    internal void Care(bool isUsed)
    {
        var reactor = pools.Reactors[0];
        var method = Effective.Signals(database.Config);
        if (isUsed)
            _usedAt = reactor.Now;
        if (method.Kind == CheckKind.None || _usedAt is not { } used || reactor.Elapsed(used, reactor.Now) > s_awake)
        {
            Current = DatabaseSignal.None;
            return;
        }

        if (_isAsking || (_askedAt is { } at && reactor.Clock.GetElapsedTime(at) < s_interval))
            return;
        _askedAt = reactor.Clock.GetTimestamp();
        _ = pools.Log.WatchAsync(AskAllAsync(method), $"{database.Name} signals");
    }

    private async Task AskAllAsync(CheckMethod method)
    {
        _isAsking = true;
        try
        {
            var targets = pools.TargetsOf(database);
            await targets.RefreshAsync();
            var answers = await Task.WhenAll(
                targets
                    .Members.Where(member => member is { IsUp: true, EndPoint: not null })
                    .Select(member => AskAsync(member, method))
            );
            // A host that does not answer is left out here. The checks notice that it is down.
            Current = answers.MaxBy(answer => answer.Pressure) ?? DatabaseSignal.None;
        }
        finally
        {
            _isAsking = false;
        }
    }

    private async Task<DatabaseSignal> AskAsync(Member member, CheckMethod method)
    {
        var reactor = pools.Reactors[0];
        var endPoint = member.EndPoint!;
        var question = member.Entry.Check with
        {
            Method = method,
            Timeout = s_limit,
            Query = PostgresLoad.Question,
            Expect = null,
        };
        var call = DatabaseTargets.CallTo(pools, database, member, question);
        var host =
            _hosts.TryGetValue(endPoint, out var known) && known.Method == method
                ? known
                : (
                    Method: method,
                    Cockroach: new CockroachLoad(),
                    Postgres: new PostgresLoad(database.Config.AutoPoolCores),
                    At: 0L
                );
        var now = reactor.Clock.GetTimestamp();
        DatabaseSignal? signal;
        string? problem;
        if (method.Kind == CheckKind.Http)
        {
            var (page, failure) = await VarsRequest.RunAsync(call);
            signal = page is null
                ? null
                : host.Cockroach.Read(page, host.At == 0 ? 0 : reactor.Clock.GetElapsedTime(host.At, now).TotalSeconds);
            problem = failure?.Info;
        }
        else
        {
            var result = await QueryCheck.RunAsync(call);
            signal = result.Passed ? host.Postgres.Read(result.Info) : null;
            problem = result.Info;
        }

        _hosts[endPoint] = host with { At = signal is null ? 0 : now };
        return signal is null
            ? new DatabaseSignal(0, $"{member.Name}: {problem}")
            : signal with
            {
                Text = $"{member.Name}: {signal.Text}",
            };
    }
}
