using System.Net.Security;
using System.Security.Cryptography;

namespace Dcp.Net.Tls;

/// <summary>
/// The complete state of a TLS 1.3 connection except its socket, with which another process can continue it
/// (<see cref="TlsConnection.Import"/>). It allows anyone to decrypt the connection.
/// </summary>
/// <param name="IsServer">The other end is a client.</param>
/// <param name="ReadSequence">The number of records that were decrypted with the secret.</param>
/// <param name="WriteSequence">The number of records that were encrypted with the secret.</param>
/// <param name="EncryptedInput">The received bytes that were not decrypted yet.</param>
public sealed record TlsState(
    TlsCipherSuite Suite,
    bool IsServer,
    byte[] ReadSecret,
    ulong ReadSequence,
    byte[] WriteSecret,
    ulong WriteSequence,
    byte[] EncryptedInput
)
{
    /// <summary>Erases the secrets, because another process has them now.</summary>
    public void EraseSecrets()
    {
        CryptographicOperations.ZeroMemory(ReadSecret);
        CryptographicOperations.ZeroMemory(WriteSecret);
    }
}
