using System.Net.Security;
using System.Runtime.InteropServices;

namespace Dcp.Server.Session;

/// <summary>
/// The server's side of one Kerberos login, by the system's library (GSSAPI). It may read files: not on an event loop.
/// </summary>
internal sealed partial class KerberosContext : IDisposable
{
    private const string LibraryName = "libgssapi_krb5.so.2";

    private readonly NegotiateAuthentication _negotiation;

    private KerberosContext() =>
        _negotiation = new NegotiateAuthentication(
            new NegotiateAuthenticationServerOptions
            {
                Package = "Kerberos",
                RequiredProtectionLevel = ProtectionLevel.None,
            }
        );

    /// <summary>The name of the client, as <c>NAME@REALM</c>; null before it has proved it.</summary>
    internal string? Principal { get; private set; }

    /// <summary>
    /// Creates a context. Returns null and sets <paramref name="problem"/> if the GSSAPI library is missing.
    /// </summary>
    /// <param name="keytabPath">The keytab with the service's key; empty for the system's default.</param>
    internal static KerberosContext? Open(string keytabPath, out string problem)
    {
        problem = $"gss: could not load {LibraryName}; install libgssapi-krb5-2 (Debian) or krb5-libs";
        if (!NativeLibrary.TryLoad(LibraryName, out _))
            return null;
        problem = "";
        if (keytabPath.Length > 0)
            _ = RegisterKeytab(keytabPath);
        return new KerberosContext();
    }

    /// <summary>
    /// Processes a client's token. Returns the rejection reason for the log; null if negotiation continues or <see
    /// cref="Principal"/> is now known.
    /// </summary>
    /// <param name="response">To be sent to the client; empty: nothing.</param>
    internal string? Accept(byte[] token, out byte[] response)
    {
        response = _negotiation.GetOutgoingBlob(token, out var status) ?? [];
        if (status == NegotiateAuthenticationStatusCode.ContinueNeeded)
            return null;
        if (status != NegotiateAuthenticationStatusCode.Completed)
            return $"gss: the client's ticket was rejected ({status}): check that the service key is in the keytab "
                + "(krb_server_keyfile), that the file is readable, and that the clocks are in sync";
        Principal = _negotiation.RemoteIdentity.Name;
        return string.IsNullOrEmpty(Principal) ? "gss: the client has no principal name" : null;
    }

    public void Dispose() => _negotiation.Dispose();

    /// <summary>For the whole process, as with PostgreSQL's krb_server_keyfile.</summary>
    [LibraryImport(
        LibraryName,
        EntryPoint = "krb5_gss_register_acceptor_identity",
        StringMarshalling = StringMarshalling.Utf8
    )]
    private static partial uint RegisterKeytab(string file);
}
