using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Net.Tls;

/// <summary>Verifies the other end's certificate. Any thread.</summary>
/// <param name="authorities">Null for the system's authorities.</param>
/// <param name="ofServer">The certificate is a server's, not a client's.</param>
internal sealed class PeerCheck(TlsCheck check, X509Certificate2Collection? authorities, bool ofServer)
{
    private static readonly Oid s_server = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid s_client = new("1.3.6.1.5.5.7.3.2");

    /// <param name="host">The name that was connected to; null for accepted connections.</param>
    /// <param name="level">The minimum level, see <see cref="SecurityLevel"/>.</param>
    internal PeerVerdict Judge(X509Certificate2 certificate, X509Certificate2Collection others, string? host, int level)
    {
        var policy = TlsFiles.PolicyOf(authorities);
        policy.ExtraStore.AddRange(others);
        policy.ApplicationPolicy.Add(ofServer ? s_server : s_client);
        using X509Chain chain = new() { ChainPolicy = policy };
        if (!chain.Build(certificate))
        {
            var reasons = chain
                .ChainStatus.Select(status => status.StatusInformation.Trim())
                .Where(text => text.Length > 0)
                .Distinct();
            return new PeerVerdict(
                TlsFailure.Certificate,
                $"the certificate ({certificate.Subject}) is not trusted: {string.Join("; ", reasons)}",
                chain.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotTimeValid))
                    ? PeerVerdict.Expired
                    : PeerVerdict.UnknownIssuer
            );
        }

        if (SecurityLevel.Judge([.. chain.ChainElements.Select(element => element.Certificate)], level) is { } tooWeak)
            return tooWeak;
        if (check == TlsCheck.Authority || host is null || certificate.MatchesHostname(host))
            return PeerVerdict.Good;
        return new PeerVerdict(
            TlsFailure.Name,
            $"the certificate ({certificate.Subject}) does not match host name {host}",
            PeerVerdict.WrongName
        );
    }
}
