namespace Dcp.Server.Config;

/// <summary>
/// The only list of features that this version does not have. A configuration that needs a refused one is invalid.
/// Settings without effect are accepted and reported. When you build a feature, remove its line.
/// </summary>
public static class Supported
{
    private static readonly Dictionary<string, string> SettingsWithout = Expand(
        ("it names a Windows service", ["job_name"]),
        ("dcp uses the system resolver", ["resolv_conf", "dns_nxdomain_ttl", "dns_zone_check_period"]),
        ("buffers have a fixed size, and longer messages are streamed", ["pkt_buf", "sbuf_loopcnt"])
    );

    /// <summary>The reason why a setting of [pgbouncer] has no effect; null if it has.</summary>
    public static string? WhyNoEffect(string setting) => SettingsWithout.GetValueOrDefault(setting);

    internal static IEnumerable<string> SettingsNamed => SettingsWithout.Keys;

    private static Dictionary<string, string> Expand(params (string Why, string[] Names)[] groups) =>
        groups
            .SelectMany(g => g.Names.Select(name => (name, g.Why)))
            .ToDictionary(p => p.name, p => p.Why, StringComparer.Ordinal);
}
