using System.Security.Cryptography.X509Certificates;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config.Hba;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Logins without a password: by the name in a certificate, or by the client's operating system user.
/// </summary>
internal static class CertOrPeerLogin
{
    private const string CommonNameOid = "2.5.4.3";

    private static readonly BlockingCallRunner s_userLookupRunner = new("dcp-users", 8);

    /// <summary>Checks the client's certificate.</summary>
    internal static StepOutcome CheckCertificate(ClientSession session, UserSecret secret, IdentMap? map)
    {
        if (GetCertificateError(session, map, out var name) is not { } reason)
        {
            session.SetIdentity(session.Identity with { CertificateName = name });
            if (secret.Kind != SecretKind.UnknownUser)
                return StepOutcome.Done;
        }
        else
        {
            session.Host.Log.ClientProblem(session.LogName, reason);
        }

        return session.Fail(SqlState.InvalidAuthorization, "certificate authentication failed");
    }

    /// <summary>Checks the client's operating system user.</summary>
    internal static async Task<StepOutcome> CheckPeerAsync(ClientSession session, UserSecret secret, LoginRule rule)
    {
        if (session.Connection.PeerUserId is { } userId && secret.Kind != SecretKind.UnknownUser)
        {
            // The operating system may have to ask a directory server.
            var systemUser = await s_userLookupRunner.RunAsync(() => SystemUsers.GetName(userId));
            if (
                systemUser is not null
                && (rule.Map is { } map ? map.Allows([systemUser], session.UserName) : systemUser == session.UserName)
            )
                return StepOutcome.Done;
            if (rule.Map is not null)
                session.Host.Log.ClientProblem(
                    session.LogName,
                    $"ident map cannot be matched for system user {systemUser}"
                );
        }

        return session.Fail(SqlState.InvalidAuthorization, "unix socket login rejected");
    }

    /// <param name="name">The certificate's name that allows the login.</param>
    private static string? GetCertificateError(ClientSession session, IdentMap? map, out string? name)
    {
        name = null;
        if (session.Connection is not TlsConnection tls)
            return "TLS connection required";
        if (tls.PeerCertificate is not { } certificate)
            return "TLS client certificate required";
        var user = session.UserName;
        string[] names =
        [
            .. GetCertificateNames(certificate)
                .Where(candidate => map is null ? candidate == user : map.Allows([candidate], user)),
        ];
        name = names.FirstOrDefault();
        if (names.Length > 1)
            AmbiguousIdentity.Report(session, names);
        if (name is not null)
            return null;
        return map is null ? "TLS certificate name mismatch" : "ident map does not have a match";
    }

    /// <summary>The certificate's alternative names, and then its common name, if there is exactly one.</summary>
    private static HashSet<string> GetCertificateNames(X509Certificate2 certificate)
    {
        HashSet<string> names = new(StringComparer.Ordinal);
        foreach (var extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
            names.UnionWith(extension.EnumerateDnsNames());
        List<string> commonNames =
        [
            .. certificate
                .SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid)
                .Select(part => part.GetSingleElementValue() ?? ""),
        ];
        if (commonNames is [{ Length: > 0 } name])
            names.Add(name);
        return names;
    }
}
