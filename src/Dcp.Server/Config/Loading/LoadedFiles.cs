namespace Dcp.Server.Config;

/// <summary>The state of a configuration's files when dcp loaded them.</summary>
/// <param name="Digests">The digest of each file; empty without [cluster].</param>
/// <param name="CertificateExpiries">The expiry of each of dcp's own certificates.</param>
internal sealed record LoadedFiles(
    IReadOnlyDictionary<string, string> Digests,
    IReadOnlyList<CertificateExpiry> CertificateExpiries
)
{
    internal static LoadedFiles None { get; } = new(new Dictionary<string, string>(), []);

    internal static LoadedFiles Read(DcpConfig config) =>
        new(
            config.ClusterSize > 0 ? ConfigFingerprint.DigestFiles(config) : None.Digests,
            CertificateExpiry.Read(config)
        );
}
