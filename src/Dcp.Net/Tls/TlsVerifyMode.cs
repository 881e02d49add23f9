namespace Dcp.Net.Tls;

/// <summary>The extent to which the other end's certificate is verified, in the words of libpq's sslmode.</summary>
public enum TlsVerifyMode
{
    /// <summary><c>require</c>: encryption without verification.</summary>
    None,

    /// <summary><c>verify-ca</c>: the certificate is from a trusted authority, and has not expired.</summary>
    Authority,

    /// <summary><c>verify-full</c>: as verify-ca, and the certificate is for the name that was connected to.</summary>
    AuthorityAndName,
}
