namespace Dcp.Server.Config.Secrets;

/// <summary>The form of a stored secret. PostgreSQL distinguishes them in the same way.</summary>
public enum StoredSecretKind
{
    Plain,

    /// <summary><c>md5</c> and 32 hexadecimal digits: md5(password || user).</summary>
    Md5,

    /// <summary><c>SCRAM-SHA-256$iterations:salt$storedkey:serverkey</c>.</summary>
    ScramSha256,
}
