using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Metrics;

namespace Dcp.Server.Targets;

/// <summary>
/// Finds the addresses of targets. Names are looked up outside the reactors, with one lookup per name at a time, and
/// remembered for dns_max_ttl. Any thread.
/// </summary>
/// <param name="lookup">Looks up a name; null for the operating system's own lookup.</param>
/// <param name="log">Logs names that cannot be resolved.</param>
internal sealed class Resolver(
    TimeProvider clock,
    Func<TimeSpan> maxTtl,
    Func<string, Task<IPAddress[]>>? lookup = null,
    PoolerLog? log = null
)
{
    /// <summary>
    /// Limit for the time that callers wait for a lookup. The lookup itself continues, and the next caller gets its
    /// result.
    /// </summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(6);

    /// <summary>The limit for a name whose last lookup took longer than <see cref="s_patience"/>.</summary>
    private static readonly TimeSpan s_leastPatience = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (IPAddress[] Addresses, long At)> _known = new();
    private readonly ConcurrentDictionary<string, Lazy<Task>> _running = new();
    private readonly ConcurrentDictionary<string, bool> _late = new();

    internal TimeSpan MaxTtl => maxTtl();

    /// <summary>The remembered names, with their addresses and the time for which these are still valid.</summary>
    internal IEnumerable<(string Name, TimeSpan Left, IReadOnlyList<IPAddress> Addresses)> Known
    {
        get
        {
            foreach (var (name, known) in _known)
            {
                var left = maxTtl() - clock.GetElapsedTime(known.At);
                if (left > TimeSpan.Zero)
                    yield return (name, left, known.Addresses);
            }
        }
    }

    /// <summary>
    /// All addresses of the target. If its name can no longer be resolved, the last known ones. Empty if it could never
    /// be resolved, or if the name server takes too long.
    /// </summary>
    internal async ValueTask<IReadOnlyList<EndPoint>> ResolveAsync(Target target)
    {
        if (target.SocketEndPoint is { } socket)
            return [socket];
        if (IPAddress.TryParse(target.Host, out var address))
            return [new IPEndPoint(address, target.Port)];
        // The operating system does not read an empty name as this host.
        if (target.Host.Length == 0)
            return [];
        if (!_known.TryGetValue(target.Host, out var known) || clock.GetElapsedTime(known.At) > maxTtl())
        {
            await AskAsync(target.Host);
            _known.TryGetValue(target.Host, out known);
        }

        return Array.ConvertAll(known.Addresses ?? [], EndPoint (resolved) => new IPEndPoint(resolved, target.Port));
    }

    private async Task AskAsync(string name)
    {
        var look = _running.GetOrAdd(name, key => new Lazy<Task>(() => LookUpAsync(key))).Value;
        if (look.IsCompleted)
            return;
        try
        {
            await look.WaitAsync(_late.ContainsKey(name) ? s_leastPatience : s_patience, clock);
        }
        catch (TimeoutException)
        {
            _late[name] = true;
            Failed(name, "no response from DNS");
        }
    }

    private async Task LookUpAsync(string name)
    {
        try
        {
            var addresses = await (lookup ?? NameLookup.AddressesAsync)(name).ConfigureAwait(false);
            _known[name] = (addresses, clock.GetTimestamp());
            if (log?.Problems.End(ProblemKind.Dns, name) == true)
                log.Note($"the host name {name} resolves again");
        }
        catch (Exception exception) when (exception is SocketException or ArgumentException)
        {
            Failed(name, exception.Message);

            // Old addresses are kept as long as new ones. Otherwise every client that needs a server would wait for the
            // name server.
            if (_known.TryGetValue(name, out var known))
                _known[name] = (known.Addresses, clock.GetTimestamp());
        }
        finally
        {
            _late.TryRemove(name, out _);
            _running.TryRemove(name, out _);
        }
    }

    private void Failed(string name, string reason)
    {
        var text = $"the host name {name} does not resolve: {reason}";
        if (log?.Problems.Add(ProblemKind.Dns, name, text) == true)
            log.Warn(text);
    }
}
