using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Targets;

/// <summary>
/// Finds the addresses of targets. Names are looked up outside the reactors, with one lookup per name at a time, and
/// remembered for dns_max_ttl. Any thread.
/// </summary>
/// <param name="lookup">Looks up a name; null for the operating system's own lookup.</param>
/// <param name="log">Logs names that cannot be resolved.</param>
internal sealed class Resolver(
    TimeProvider clock,
    Func<TimeSpan> getMaxTtl,
    Func<string, Task<IPAddress[]>>? lookup = null,
    PoolerLog? log = null
)
{
    /// <summary>
    /// Limit for the time that callers wait for a lookup. The lookup itself continues, and the next caller gets its
    /// result.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(6);

    /// <summary>The limit for a name whose last lookup took longer than <see cref="s_timeout"/>.</summary>
    private static readonly TimeSpan s_shortTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (IPAddress[] Addresses, long ResolvedAt)> _cache = new();
    private readonly ConcurrentDictionary<string, Lazy<Task>> _pendingLookups = new();
    private readonly ConcurrentDictionary<string, bool> _slowNames = new();

    internal Func<string, Task<IPAddress[]>> Lookup { get; set; } = lookup ?? NameLookup.GetAddressesAsync;

    internal TimeSpan MaxTtl => getMaxTtl();

    /// <summary>The remembered names, with their addresses and the time for which these are still valid.</summary>
    internal IEnumerable<(string Name, TimeSpan Remaining, IReadOnlyList<IPAddress> Addresses)> CachedNames
    {
        get
        {
            foreach (var (name, cached) in _cache)
            {
                var remaining = getMaxTtl() - clock.GetElapsedTime(cached.ResolvedAt);
                if (remaining > TimeSpan.Zero)
                    yield return (name, remaining, cached.Addresses);
            }
        }
    }

    /// <summary>
    /// All addresses of the target. If its name can no longer be resolved, the last known ones. Empty if it could never
    /// be resolved, or if the name server takes too long.
    /// </summary>
    internal async ValueTask<IReadOnlyList<EndPoint>> ResolveAsync(Target target)
    {
        if (target.SocketEndPoint is { } unixEndPoint)
            return [unixEndPoint];
        if (IPAddress.TryParse(target.Host, out var address))
            return [new IPEndPoint(address, target.Port)];
        // The operating system does not read an empty name as this host.
        if (target.Host.Length == 0)
            return [];
        if (!_cache.TryGetValue(target.Host, out var cached) || clock.GetElapsedTime(cached.ResolvedAt) > getMaxTtl())
        {
            await WaitForLookupAsync(target.Host);
            _cache.TryGetValue(target.Host, out cached);
        }

        return Array.ConvertAll(cached.Addresses ?? [], EndPoint (resolved) => new IPEndPoint(resolved, target.Port));
    }

    /// <summary>Records the addresses that another process last knew. They are used only if a lookup fails.</summary>
    internal void Inherit(string name, IPAddress[] addresses)
    {
        var expiredAt = clock.GetTimestamp() - (long)((MaxTtl.TotalSeconds + 1) * clock.TimestampFrequency);
        _cache.TryAdd(name, (addresses, expiredAt));
    }

    private async Task WaitForLookupAsync(string name)
    {
        var lookupTask = _pendingLookups.GetOrAdd(name, key => new Lazy<Task>(() => LookUpAsync(key))).Value;
        if (lookupTask.IsCompleted)
            return;
        try
        {
            await lookupTask.WaitAsync(_slowNames.ContainsKey(name) ? s_shortTimeout : s_timeout, clock);
        }
        catch (TimeoutException)
        {
            _slowNames[name] = true;
            ReportFailure(name, "no response from DNS");
        }
    }

    private async Task LookUpAsync(string name)
    {
        try
        {
            var addresses = await Lookup(name).ConfigureAwait(false);
            _cache[name] = (addresses, clock.GetTimestamp());
            if (log?.Problems.Resolve(ProblemKind.Dns, name) == true)
                log.Note($"the host name {name} resolves again");
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            ReportFailure(name, exception.Message);

            // After a failure, the old addresses are cached for another TTL. Otherwise every client that needs a server
            // would wait for the name server.
            if (_cache.TryGetValue(name, out var cached))
                _cache[name] = (cached.Addresses, clock.GetTimestamp());
        }
        finally
        {
            _slowNames.TryRemove(name, out _);
            _pendingLookups.TryRemove(name, out _);
        }
    }

    private void ReportFailure(string name, string reason) =>
        log?.AddProblem(
            new Problem(ProblemKind.Dns, Severity.Warning, name)
            {
                Summary = $"the host name {name} does not resolve: {reason}",
                Remedy = "Correct the name or its DNS record, or check the name server.",
            }
        );
}
