using System.Runtime.CompilerServices;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The loaded TLS settings of each entry. Any thread may read, and one at a time may load.</summary>
internal sealed class ServerTlsStore
{
    /// <summary>
    /// A replaced or removed entry keeps its settings for as long as it is in use. So a login during a reload never
    /// combines the hosts of one configuration with the TLS mode of the other.
    /// </summary>
    private readonly ConditionalWeakTable<EntryTls, ServerTls> _byEntry = [];

    /// <param name="entry">An entry of a loaded configuration, or one that is derived from it.</param>
    internal ServerTls Get(DatabaseConfig entry) =>
        _byEntry.TryGetValue(entry.Tls, out var tls)
            ? tls
            : throw new InvalidOperationException($"The TLS settings of {entry.Name} have not been loaded.");

    internal void RemoveUsers(Predicate<string> isGone)
    {
        foreach (var certificates in _byEntry.Select(entry => entry.Value.UserCertificates).Distinct())
            certificates?.RemoveUsers(isGone);
    }

    /// <summary>
    /// Reads the certificate files, once for all entries with equal settings. If one is invalid, nothing changes, and
    /// <paramref name="problems"/> has the reason.
    /// </summary>
    internal bool TryLoad(DcpConfig config, List<string> problems)
    {
        Dictionary<EntryTls, ServerTls> loaded = [];
        foreach (var overrides in config.Entries.Select(entry => entry.Tls).Distinct())
        {
            if (ServerTls.Load(overrides.ApplyTo(config.Pooler), problems) is not { } tls)
                return false;
            loaded[overrides] = tls;
        }

        foreach (var entry in config.Entries)
            _byEntry.AddOrUpdate(entry.Tls, loaded[entry.Tls]);
        return true;
    }
}
