namespace Dcp.Server.Config;

/// <summary>
/// The only list of features that this version does not have. A configuration that needs a refused one is invalid.
/// Settings without effect are accepted and reported. When you build a feature, remove its line.
/// </summary>
public static class UnsupportedSettings
{
    private static readonly Dictionary<string, string> NoEffectReasons = IndexByName(
        ("it names a Windows service", ["job_name"]),
        ("dcp uses the system resolver", ["resolv_conf", "dns_nxdomain_ttl", "dns_zone_check_period"]),
        ("buffers have a fixed size, and longer messages are streamed", ["pkt_buf", "sbuf_loopcnt"])
    );

    /// <summary>The reason why a setting of [pgbouncer] has no effect; null if it does have an effect.</summary>
    public static string? GetNoEffectReason(string setting) => NoEffectReasons.GetValueOrDefault(setting);

    internal static IEnumerable<string> Names => NoEffectReasons.Keys;

    private static Dictionary<string, string> IndexByName(params (string Reason, string[] Names)[] groups) =>
        groups
            .SelectMany(g => g.Names.Select(name => (name, g.Reason)))
            .ToDictionary(p => p.name, p => p.Reason, StringComparer.Ordinal);
}
