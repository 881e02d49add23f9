using Dcp.Server.Admin;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of the certificates that dcp has loaded.</summary>
internal static class CertificateMetrics
{
    internal static MetricFamily Collect(IPoolerControl control)
    {
        MetricFamily expiry = new(
            "dcp.certificate.expiry.timestamp",
            "s",
            MetricType.Gauge,
            "Unix time at which a loaded certificate or its chain expires."
        );
        foreach (var (file, notAfter) in control.LoadedFiles.Certificates)
            expiry.Add(notAfter.ToUnixTimeSeconds(), ("file", file));
        return expiry;
    }
}
