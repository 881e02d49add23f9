using System.Net;
using System.Net.Sockets;

namespace Dcp.Server.Config.Validation;

/// <summary>Finds addresses on which two parts of the configuration would listen.</summary>
internal sealed class AddressChecks
{
    private readonly Dictionary<BindAddress, string> _owners = [];

    /// <summary>The owner of the wildcard address, by family and port.</summary>
    private readonly Dictionary<(AddressFamily Family, int Port), string> _wildcardOwners = [];

    /// <summary>The first owner of any address, by family and port.</summary>
    private readonly Dictionary<(AddressFamily Family, int Port), string> _firstOwners = [];

    private readonly ProblemList _problems;

    private AddressChecks(ProblemList problems) => _problems = problems;

    public static void Run(DcpConfig config, ProblemList problems)
    {
        AddressChecks checks = new(problems);
        foreach (var host in config.Pooler.ListenAddr.Names)
            _ = checks.AddOrGetOwner(new BindAddress(host, config.Pooler.ListenPort), "listen_addr and listen_port");
        foreach (var frontend in config.Frontends)
        {
            foreach (var bind in frontend.Binds)
                checks.Check(bind, $"frontend \"{frontend.Name}\"", frontend.At, ProblemSeverity.Error);
        }

        foreach (var address in config.EntryListenAddresses.Values)
            checks.Check(address.Address, address.Title, address.Entries[0].At, ProblemSeverity.Error);
        foreach (var bind in config.Web?.ListenAddresses ?? [])
            checks.Check(bind, "[web]", config.Web!.At, ProblemSeverity.ErrorIfStrict);
    }

    /// <param name="severity">The severity for an exact duplicate. An overlap with a wildcard address is always a
    /// strict-mode error.</param>
    private void Check(BindAddress address, string owner, Position at, ProblemSeverity severity)
    {
        var isDuplicate = _owners.ContainsKey(address);
        if (AddOrGetOwner(address, owner) is { } existingOwner)
            _problems.Add(
                isDuplicate ? severity : ProblemSeverity.ErrorIfStrict,
                at,
                $"{owner}: {address} is already used by {existingOwner}"
            );
    }

    /// <summary>Adds an address. Returns the owner that has it already; null if there is none.</summary>
    private string? AddOrGetOwner(BindAddress address, string owner)
    {
        if (!_owners.TryAdd(address, owner))
            return _owners[address];
        if (address.IsUnix)
            return null;
        string? existingOwner = null;
        foreach (var family in GetFamilies(address.Host))
        {
            var key = (family, address.Port);
            var isWildcard = address.Host is "*" or "0.0.0.0" or "::";
            existingOwner ??= (isWildcard ? _firstOwners : _wildcardOwners).GetValueOrDefault(key);
            if (isWildcard)
                _wildcardOwners.TryAdd(key, owner);
            _firstOwners.TryAdd(key, owner);
        }

        return existingOwner;
    }

    private static AddressFamily[] GetFamilies(string host) =>
        IPAddress.TryParse(host, out var address)
            ? [address.AddressFamily]
            : [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];
}
