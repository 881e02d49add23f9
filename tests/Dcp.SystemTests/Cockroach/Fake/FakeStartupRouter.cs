using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Rewrites a startup packet for PostgreSQL, mapping the requested virtual cluster to its database.
/// </summary>
internal static partial class FakeStartupRouter
{
    /// <summary>The packet to send on, or why it is refused.</summary>
    internal static (byte[]? Packet, string SqlState, string Error) Route(ReadOnlySpan<byte> body, FakeCluster cluster)
    {
        var parameters = ReadParameters(body[4..]);
        var tenants = cluster.Options.Tenants;
        var options = parameters.GetValueOrDefault("options", "");
        var tenant = ClusterOptionRegex().Match(options) is { Success: true } match ? match.Groups[1].Value : "";
        options = ClusterOptionRegex().Replace(options, "").Trim();
        if (tenants.Count > 0)
        {
            if (!tenants.TryGetValue(tenant, out var database))
                return (
                    null,
                    "08004",
                    tenant.Length == 0 ? "missing cluster identifier" : $"cluster {tenant} not found"
                );
            parameters["database"] = database;
        }
        else if (tenant.Length > 0 && cluster.Version.RejectsUnknownCluster)
        {
            return (null, "22023", $"service unavailable for target tenant ({tenant})");
        }

        // Unknown options are only logged (pre_serve_options.go).
        Dictionary<string, string> cockroachSettings = new(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in parameters.ToArray())
        {
            if (name is "user" or "database" or "options" or "replication")
                continue;
            if (FakeSettings.IsCockroachOnly(cluster.Version, name))
                cockroachSettings[name] = value;
            if (!FakeSettings.IsForPostgres(name))
                parameters.Remove(name);
        }

        if (parameters.GetValueOrDefault("application_name") is "pg_dump" or "pg_dumpall" or "pg_restore")
            cockroachSettings.TryAdd(FakeSettings.DumpCompatibilityName, "cockroachdb");

        parameters["options"] = $"{FakeSettings.FormatOptions(cluster.Version, cockroachSettings)} {options}".Trim();

        ArrayBufferWriter<byte> packet = new();
        packet.Write(body[..4]);
        foreach (var (name, value) in parameters)
            packet.Write(Encoding.UTF8.GetBytes($"{name}\0{value}\0"));
        packet.Write("\0"u8);
        return (FakeMessages.CreatePacket(packet.WrittenSpan), "", "");
    }

    internal static string GetUser(ReadOnlySpan<byte> body) => ReadParameters(body[4..]).GetValueOrDefault("user", "");

    private static Dictionary<string, string> ReadParameters(ReadOnlySpan<byte> parameterBytes)
    {
        Dictionary<string, string> parameters = [];
        var words = Encoding.UTF8.GetString(parameterBytes).Split('\0');
        for (var i = 0; i + 1 < words.Length && words[i].Length > 0; i += 2)
            parameters[words[i]] = words[i + 1];
        return parameters;
    }

    // The form that CockroachDB's SQL proxy takes.
    [GeneratedRegex(@"(?:-c\s*|--)cluster=(\S*)")]
    private static partial Regex ClusterOptionRegex();
}
