using System.Net;
using System.Security.Cryptography;
using Dcp.Cluster;
using Dcp.Server.Config;
using Dcp.Workload;

namespace Dcp.Lab;

/// <summary>
/// The user's database, as a lab's poolers see it. The lab has no route to it, so this process relays a port of the
/// switch to each of its hosts.
/// </summary>
internal sealed class OutsideDatabase(LabDirectory lab, PostgresUri uri, bool isCockroach) : IAsyncDisposable
{
    private const string AuthFile = "/etc/dcp-lab-users.txt";

    private readonly CancellationTokenSource _stop = new();
    private readonly List<TcpRelay> _relays = [];

    /// <summary>The password of the lab's user. Without one, any local user could reach the database.</summary>
    internal string ClientPassword { get; } = RandomNumberGenerator.GetHexString(32);

    internal string AccessSettings { get; } = $"auth_type = scram-sha-256\nauth_file = {AuthFile}";

    /// <summary>The hosts keep their names, which certificates and the routers of cloud databases need.</summary>
    private IEnumerable<string> Names =>
        uri.Hosts.Select(host => IPAddress.IsValid(host.Host) ? $"{LabPlan.BmcAddress}" : host.Host);

    /// <exception cref="ClusterInputException">The poolers could not use this URI.</exception>
    internal static void Validate(PostgresUri uri)
    {
        if (uri.Hosts.Any(host => Uri.CheckHostName(host.Host) == UriHostNameType.Unknown))
            throw new ClusterInputException("--database needs a host name or an IP address, and not a Unix socket");
        if (uri.TlsMode == "verify-full" && uri.Hosts.Any(host => IPAddress.IsValid(host.Host)))
            throw new ClusterInputException(
                "--database: with sslmode=verify-full, use the host's name, because the lab gives it another address"
            );
        _ = uri.GetPoolerParameters();
    }

    /// <summary>Starts the relays, and writes the files that the lab's hosts need.</summary>
    internal async Task AttachAsync(LabSwitch labSwitch)
    {
        // The lab's files are about to contain passwords.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(lab.Root, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(lab.LayersDirectory + AuthFile, $"\"{LabPlan.User}\" \"{ClientPassword}\"\n");
        await File.WriteAllTextAsync(
            $"{lab.LayersDirectory}/etc/hosts",
            $"{LabPlan.BmcAddress} {string.Join(' ', Names)}\n"
        );
        foreach (var (address, host) in uri.Addresses.Zip(uri.Hosts))
        {
            var relay = await TcpRelay.ListenAsync($"/proc/{labSwitch.InitPid}/ns/net", LabPlan.BmcAddress, 0);
            _relays.Add(relay);
            _ = relay.ServeAsync(() => new DnsEndPoint(address, host.Port), _stop.Token);
        }
    }

    /// <summary>The poolers' database entry. Call <see cref="AttachAsync"/> first.</summary>
    internal string FormatEntry()
    {
        var parameters = uri.GetPoolerParameters();
        parameters["host"] = string.Join(',', Names);
        parameters["port"] = string.Join(',', _relays.Select(relay => relay.Port));
        return $"{UrlEntry.FormatWithForcedUser(parameters)} check=pgsql{(isCockroach ? " flavor=cockroachdb" : "")}";
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _relays.ForEach(relay => relay.Dispose());
        _stop.Dispose();
    }
}
