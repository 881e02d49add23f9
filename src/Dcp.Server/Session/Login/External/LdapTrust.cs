using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Server.Session;

/// <summary>
/// The TLS settings of the system's LDAP configuration: TLS_CACERT, TLS_CACERTDIR and TLS_REQCERT from the file that
/// the environment variable LDAPCONF names, else from /etc/ldap/ldap.conf or /etc/openldap/ldap.conf. The small file
/// is read at each login, as it may change.
/// </summary>
internal sealed class LdapTrust
{
    private static readonly string[] s_configPaths = ["/etc/ldap/ldap.conf", "/etc/openldap/ldap.conf"];
    private static readonly LdapAuthorities s_authorities = new();

    /// <summary>Null to trust the system's authorities.</summary>
    private X509Certificate2Collection? _caCertificates;

    /// <summary>Only TLS_CACERT replaces the system's authorities. TLS_CACERTDIR adds to them.</summary>
    private bool _alsoTrustsSystem;
    private bool _skipsVerification;

    private LdapTrust() { }

    /// <exception cref="IOException">A file that the configuration names cannot be read.</exception>
    internal static LdapTrust Load()
    {
        var file = Environment.GetEnvironmentVariable("LDAPCONF") ?? s_configPaths.FirstOrDefault(File.Exists);
        Dictionary<string, string> settings = new(StringComparer.OrdinalIgnoreCase);
        foreach (var line in File.Exists(file) ? File.ReadLines(file) : [])
        {
            var words = line.Split(
                [' ', '\t'],
                2,
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            );
            if (words is [var name, var value])
                settings[name] = value;
        }

        return new LdapTrust
        {
            _caCertificates = s_authorities.Load(
                settings.GetValueOrDefault("TLS_CACERT"),
                settings.GetValueOrDefault("TLS_CACERTDIR")
            ),
            _alsoTrustsSystem = !settings.ContainsKey("TLS_CACERT"),
            _skipsVerification = settings.GetValueOrDefault("TLS_REQCERT")?.ToUpperInvariant() is "NEVER" or "ALLOW",
        };
    }

    internal SslClientAuthenticationOptions CreateOptions(string server)
    {
        X509ChainPolicy policy = new()
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (_caCertificates is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(_caCertificates);
        }

        return new SslClientAuthenticationOptions
        {
            TargetHost = server,
            CertificateChainPolicy = policy,
#pragma warning disable CA5359 // The administrator has asked for it: TLS_REQCERT never.
            RemoteCertificateValidationCallback =
                _skipsVerification ? static (_, _, _, _) => true
                : _caCertificates is not null && _alsoTrustsSystem ? ValidateWithSystemToo
                : null,
#pragma warning restore CA5359
        };
    }

    /// <summary>Throws instead of returning false, so that the log has the reason.</summary>
    private static bool ValidateWithSystemToo(
        object sender,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        if (errors == SslPolicyErrors.None)
            return true;
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors)
            throw new AuthenticationException($"the server's certificate is invalid: {errors}");

        var problems = string.Join(", ", chain!.ChainStatus.Select(status => status.Status));
        chain.ChainPolicy.CustomTrustStore.Clear();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.System;
        return chain.Build((X509Certificate2)certificate!)
            ? true
            : throw new AuthenticationException($"the server's certificate is invalid: {problems}");
    }
}
