using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;

namespace Dcp.Lab;

/// <summary>
/// The names and addresses of a lab's hosts. Each host has its own namespaces, so the addresses cannot conflict with
/// the machine's or with another lab's. MAC addresses are fixed: if they changed at each boot, neighbors would have to
/// wait for stale ARP entries to expire.
/// </summary>
internal static class LabPlan
{
    internal const int PrefixLength = 24;
    internal const int IPv6PrefixLength = 64;
    internal const int PoolerPort = 6432;
    internal const int DashboardPort = 8404;
    internal const int DatabasePort = 5432;
    internal const int BmcPort = 6230;
    internal const string ClientHost = "client";
    internal const string DatabaseHost = "db";

    /// <summary>The host that begins as the standby. Each failover swaps the roles.</summary>
    internal const string StandbyHost = "db2";
    internal const string FenceAgent = "fence_dcp_lab";
    internal const string DatabaseName = "app";
    internal const string User = "app";
    internal const string Superuser = "postgres";

    internal const int MaxVips = 4;
    internal const int SwitchNumber = 254;

    internal static readonly IPAddress BmcAddress = LabNetwork.Main.GetAddress(SwitchNumber);

    /// <summary>The addresses of both database hosts.</summary>
    internal static readonly string DatabaseNetwork = $"{GetAddress(DatabaseHost)}/31";

    internal static IReadOnlyList<string> NodeNames(int count) => [.. Enumerable.Range(1, count).Select(HostName)];

    internal static IReadOnlyList<ClusterNode> CreateNodes(LabInfo info) =>
        [
            .. from i in Enumerable.Range(1, info.Nodes)
            select new ClusterNode(HostName(i), i, [.. LabNetwork.List(info).Select(network => network.GetAddress(i))]),
        ];

    internal static IReadOnlyList<string> DatabaseHosts(LabInfo info) =>
        info.HasStandby ? [DatabaseHost, StandbyHost] : [DatabaseHost];

    internal static IPAddress GetAddress(string host) => LabNetwork.Main.GetAddress(HostNumber(host));

    internal static string GetIPv6Cidr(string host) => $"{CreateIPv6Address(HostNumber(host))}/{IPv6PrefixLength}";

    internal static IReadOnlyList<IPAddress> GetVips(LabInfo info) =>
        [
            .. Enumerable.Range(0, info.Vips).Select(i => LabNetwork.List(info)[^1].GetAddress(100 + i)),
            .. info.IPv6 ? [CreateIPv6Address(100)] : Array.Empty<IPAddress>(),
        ];

    internal static ClusterModel CreateClusterModel(LabInfo info) =>
        new()
        {
            Nodes = NodeNames(info.Nodes),
            Vips =
            [
                .. GetVips(info)
                    .Select(address => new Vip(
                        address,
                        address.AddressFamily == AddressFamily.InterNetwork ? PrefixLength : IPv6PrefixLength,
                        info.IsProduction && address.AddressFamily == AddressFamily.InterNetwork
                            ? null
                            : LabNetwork.Main.Interface
                    )),
            ],
            FenceDevices = FenceRace.Settle(CreateFenceDevices(info), NodeNames(info.Nodes), HostKind.Virtual),
            PoolerConfigPath = ClusterBundle.PoolerConfigPath,
            FencingTimeoutSeconds = 20,
            Port = PoolerPort,
            DrainSeconds = 15,
            CoordinatorWait = "200ms",
        };

    /// <summary>dcp's configuration for each host. By default, it admits every client.</summary>
    internal static string CreatePoolerConfig(
        string labName,
        LabInfo info,
        int poolSize = 20,
        string? databaseEntry = null,
        string? accessSettings = null
    ) =>
        $"""
            [databases]
            {DatabaseName} = {databaseEntry ?? FormatDatabaseEntry(info)}

            [pgbouncer]
            listen_addr = *
            listen_port = {PoolerPort}
            unix_socket_dir = /run/dcp
            {accessSettings ?? (info.IsProduction ? ProductionSetup.AccessSettings : "auth_type = any")}
            admin_users = {User}
            pool_mode = transaction
            default_pool_size = {poolSize}
            max_client_conn = 10000
            logfile = /var/log/dcp.log
            server_connect_timeout = {(info.IsProduction ? 15 : 2)}
            server_login_retry = 1

            [web]
            listen = *:{DashboardPort}
            insecure = no-auth, no-tls

            [cluster]
            name = {labName}
            token = {info.TokenMs}ms
            drain = {CreateClusterModel(info).DrainSeconds}s
            {string.Join('\n', CreateNodes(info).Select(FormatNodeLine))}
            {string.Join(
                '\n',
                CreateClusterModel(info).Vips.Select(vip => $"vip = {vip.Address}/{vip.PrefixLength} {vip.Interface}")
            )}
            {string.Join('\n', CreateFenceDevices(info).Select(FormatFenceLine))}

            """;

    private static IReadOnlyList<FenceDevice> CreateFenceDevices(LabInfo info) =>
        [
            .. NodeNames(info.Nodes)
                .Select(node => new FenceDevice(
                    node,
                    FenceAgent,
                    [
                        new("ip", BmcAddress.ToString()),
                        new("ipport", BmcPort.ToString(CultureInfo.InvariantCulture)),
                        new("plug", node),
                    ]
                )),
        ];

    private static string FormatDatabaseEntry(LabInfo info)
    {
        var check = info.HasStandby
            ? $"target_session_attrs=read-write check=query check_user={User} inter=1s fall=2 rise=1"
                + (info.IsProduction ? $" check_password={ProductionSetup.Password}" : "")
            : "check=tcp";
        var hosts = DatabaseHosts(info);
        return info.IsProduction
            ? $"host={string.Join(',', hosts.Select(LabNameServer.GetName))} {ProductionSetup.Limits} {check}"
            : $"host={string.Join(',', hosts.Select(GetAddress))} port={DatabasePort} user={User} {check}";
    }

    private static string FormatNodeLine(ClusterNode node) => $"node {node.Name} = {string.Join(' ', node.Addresses)}";

    private static string FormatFenceLine(FenceDevice device) =>
        $"fence {device.Node} = {device.Agent} "
        + $"{string.Join(' ', device.Parameters.Select(pair => $"{pair.Key}={pair.Value}"))}";

    internal static int HostNumber(string host) =>
        host switch
        {
            ClientHost => 250,
            DatabaseHost => 200,
            StandbyHost => 201,
            _ => int.Parse(host.AsSpan(2), NumberStyles.None, CultureInfo.InvariantCulture),
        };

    private static string HostName(int number) => $"ha{number}";

    private static IPAddress CreateIPv6Address(int hostNumber) => IPAddress.Parse($"fd77::{hostNumber}");
}
