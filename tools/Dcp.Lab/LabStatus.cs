using System.Net;
using System.Text;
using System.Text.Json.Serialization;
using Dcp.Cluster.Pacemaker;

namespace Dcp.Lab;

/// <summary>
/// The state of a lab, as text or JSON. <c>Trouble</c> is the first problem found, <c>Connect</c> the pooler's URI,
/// <c>Page</c> the dashboard's URL, and <c>Direct</c> the database's URI.
/// </summary>
internal sealed record LabStatus(
    string Name,
    bool Quorum,
    string? Coordinator,
    bool Fencing,
    IReadOnlyList<LabHostStatus> Hosts,
    string? Trouble,
    string? Connect,
    string? Page,
    string? Direct
)
{
    internal static async Task<LabStatus> ReadAsync(LabHosts hosts)
    {
        var view = await hosts.QueryClusterAsync();
        var ports = new LabPortForwarder(hosts.Lab).Ports;
        return new LabStatus(
            hosts.Lab.Name,
            view?.HasQuorum ?? false,
            view?.Coordinator,
            view?.IsFencingEnabled ?? false,
            [.. hosts.Nodes.Select(host => GetHostStatus(host, view, hosts.Vips))],
            await hosts.FindProblemAsync(),
            ports is { Pooler: var port } ? LabPortForwarder.GetUri(port) : null,
            ports is { Dashboard: var dashboardPort } ? $"http://127.0.0.1:{dashboardPort}/" : null,
            ports is { Database: var databasePort } ? LabPortForwarder.GetUri(databasePort) : null
        );
    }

    internal string ToText()
    {
        StringBuilder text = new();
        text.Append(
            $"lab {Name}: {(Quorum ? "quorum" : "NO QUORUM")}, coordinator {Coordinator ?? "-"}, fencing {(Fencing ? "on" : "OFF")}\n"
        );
        var width = Math.Max(4, Hosts.Max(host => string.Join(',', host.Vips).Length));
        text.Append($"host   power  member   {"vip".PadRight(width)} dcp      database\n");
        foreach (var host in Hosts)
            text.Append(
                $"{host.Name, -6} {(host.Power ? "on" : "off"), -6} {host.Member, -8} {(host.Vips.Count > 0 ? string.Join(',', host.Vips) : "-").PadRight(width)} {host.Dcp, -8} {host.Database}\n"
            );
        text.Append(Trouble is null ? "status: healthy\n" : $"problem: {Trouble}\n");
        if (Connect is not null)
            text.Append($"connect:   psql {Connect}\ndashboard: {Page}\n");
        if (Direct is not null)
            text.Append($"direct:    psql {Direct}\n");
        return text.ToString();
    }

    private static LabHostStatus GetHostStatus(LabHost host, ClusterView? view, IReadOnlyList<IPAddress> vips)
    {
        var node = view?.Nodes.FirstOrDefault(candidate => candidate.Name == host.Name);
        var poolerResource = view?.Resources.FirstOrDefault(candidate =>
            candidate.IsPooler && candidate.Node == host.Name
        );
        return new LabHostStatus(
            host.Name,
            host.InitPid is not null,
            node switch
            {
                null => "unknown",
                { IsUnclean: true } => "UNCLEAN",
                { IsOnline: true } => "online",
                _ => "offline",
            },
            [.. Enumerable.Range(0, vips.Count).Where(i => host.HasAddress(vips[i])).Select(ResourceNames.Vip)],
            poolerResource switch
            {
                null => "-",
                { HasFailed: true } => "FAILED",
                { IsActive: true } => "running",
                _ => "stopped",
            },
            node?.ReachabilityAttribute switch
            {
                "1" => "reached",
                "0" => "UNREACHABLE",
                _ => "-",
            }
        );
    }
}

[JsonSerializable(typeof(LabStatus))]
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class LabStatusJson : JsonSerializerContext;

/// <summary>
/// One host of a lab, as <c>dcp lab status</c> shows it. <c>Member</c>, <c>Dcp</c> and <c>Database</c> are the states
/// of its membership, its pooler and its route to the database.
/// </summary>
internal sealed record LabHostStatus(
    string Name,
    bool Power,
    string Member,
    IReadOnlyList<string> Vips,
    string Dcp,
    string Database
);
