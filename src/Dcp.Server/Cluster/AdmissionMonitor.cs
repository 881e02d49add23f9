using System.Collections.Concurrent;
using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Cluster;

/// <summary>
/// Finds out whether the database admits this node. It begins a login and disconnects at the request for a password.
/// Clients' logins never count, or one stale password could move a VIP. Runs on the first reactor; its members may be
/// called from any thread.
/// </summary>
internal sealed class AdmissionMonitor
{
    private const string Name = "admission probe";

    /// <summary>A rejected node skips up to this many rounds, because the database logs each rejection.</summary>
    private const int MaxSkippedRounds = 5;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);
    private static readonly TimeLimit s_timeout = TimeLimit.PlusRoundTrips(TimeSpan.FromSeconds(2));
    private static readonly TimeSpan s_lookupTimeout = TimeSpan.FromMilliseconds(200);

    private readonly PoolSet _pools;
    private readonly Reactor _reactor;
    private readonly Func<bool> _mayHoldVip;
    private readonly CheckLoop _loop;
    private readonly ConcurrentDictionary<Target, IReadOnlyList<EndPoint>> _addresses = new();
    private DcpConfig? _config;
    private HashSet<Target> _targets = [];
    private Dictionary<Target, AdmissionLogin[]> _logins = [];
    private (Target Target, EndPoint EndPoint, AdmissionLogin Login)? _lastAdmitted;
    private int _rejectedRounds;
    private int _roundsToSkip;
    private volatile string? _rejection;

    /// <param name="mayHoldVip">May block.</param>
    internal AdmissionMonitor(PoolSet pools, Func<bool> mayHoldVip)
    {
        (_pools, _reactor, _mayHoldVip) = (pools, pools.Reactors[0], mayHoldVip);
        _loop = new CheckLoop(_reactor, Name, RunRoundAsync, () => s_interval, e => pools.Log.InternalError(e, Name));
    }

    /// <summary>The database's error if a host rejects all logins and no host admits any; otherwise null.</summary>
    internal string? Rejection => _rejection;

    /// <summary>The last known addresses of the database's hosts.</summary>
    internal IEnumerable<IPEndPoint> Addresses =>
        _addresses.Values.SelectMany(list => list).OfType<IPEndPoint>().Distinct();

    /// <summary>The probes end with the reactor.</summary>
    internal void Start() => _loop.Start();

    internal void Stop() => _loop.Stop();

    private async Task RunRoundAsync()
    {
        ApplyConfig(_pools.Registry.Config);

        // A slow name server does not delay the probe. Its answer serves the next round.
        await _pools
            .Log.WatchAsync(Task.WhenAll(_targets.Select(ResolveAsync)), Name)
            .WaitAsync(s_lookupTimeout, _reactor.Clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // A node with a VIP never skips. If it were the last to notice a repair for all nodes, its VIP would move.
        if (_roundsToSkip-- > 0 && !await _reactor.OffloadAsync(_mayHoldVip))
            return;
        var rejection = await FindRejectionAsync();
        if (rejection is not null && _rejection is null)
            _pools.Log.Warn($"cluster: the database rejects this node, so VIPs prefer other nodes: {rejection}");
        else if (rejection is null && _rejection is not null)
            _pools.Log.Note("cluster: the database no longer rejects this node");
        _rejection = rejection;
        _rejectedRounds = rejection is null ? 0 : _rejectedRounds + 1;
        _roundsToSkip = Math.Clamp(_rejectedRounds - 2, 0, MaxSkippedRounds);
    }

    private void ApplyConfig(DcpConfig config)
    {
        if (ReferenceEquals(config, _config))
            return;
        (_config, _logins, _lastAdmitted, _roundsToSkip) = (config, AdmissionLogin.Choose(config), null, 0);
        _targets = [.. config.Entries.SelectMany(entry => entry.Targets)];
        foreach (var removed in _addresses.Keys.Except(_targets))
            _addresses.TryRemove(removed, out _);
    }

    private async Task ResolveAsync(Target target)
    {
        var addresses = await _pools.Resolver.ResolveAsync(target);
        if (_targets.Contains(target))
            _addresses[target] = addresses;
    }

    private async Task<string?> FindRejectionAsync()
    {
        // A healthy node makes one attempt, and does not repeat those that the database would log.
        if (
            _lastAdmitted is var (target, endPoint, login)
            && _addresses[target].Contains(endPoint)
            && await PingAsync(target, endPoint, login) is null
        )
            return null;
        _lastAdmitted = null;
        var rejections = await Task.WhenAll(
            from host in _logins.Keys
            from address in _addresses.GetValueOrDefault(host, [])
            select ProbeHostAsync(host, address)
        );
        return _lastAdmitted is null ? Array.Find(rejections, rejection => rejection is not null) : null;
    }

    /// <summary>Returns the first error if the host rejects all logins. A host that is down or full does not.</summary>
    private async Task<string?> ProbeHostAsync(Target target, EndPoint endPoint)
    {
        string? rejection = null;
        foreach (var login in _logins[target])
        {
            if (await PingAsync(target, endPoint, login) is not { } failure)
            {
                _lastAdmitted ??= (target, endPoint, login);
                return null;
            }

            var sqlState = failure.CertificateError?.SqlState ?? failure.LoginFailure?.ServerError?.SqlState;
            if (sqlState != SqlState.InvalidAuthorization)
                return null;
            rejection ??= CheckResult.ToSingleLine(failure.Reason.Text);
        }

        return rejection;
    }

    private Task<ConnectFailure?> PingAsync(Target target, EndPoint endPoint, AdmissionLogin login)
    {
        var databaseLogin = DatabaseLogin.For(
            login.Entry,
            _pools.Registry.ServerTls,
            ServerCredentials.None(login.User)
        ) with
        {
            DbName = login.DbName,
        };
        return DatabaseConnection.PingAsync(
            new(_reactor, target, endPoint, _pools.RoundTrips.Get(endPoint), databaseLogin, s_timeout)
        );
    }
}
