namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of the certificates that dcp has loaded.</summary>
internal static class CertificateMetrics
{
    internal static MetricFamily Collect(IEnumerable<(string File, DateTimeOffset NotAfter)> certificates)
    {
        MetricFamily expiry = new(
            "dcp.certificate.expiry.timestamp",
            "s",
            MetricType.Gauge,
            "Unix time at which a loaded certificate or its chain expires."
        );
        foreach (var (file, notAfter) in certificates)
            expiry.Add(notAfter.ToUnixTimeSeconds(), ("file", file));
        return expiry;
    }
}
