using System.Security.Cryptography;
using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>
/// Salts for users without a stored one: those with a clear-text password, and unknown users. Both get the same kind of
/// salt, which stays the same for each name and secret, so that repeated attempts do not reveal which users exist.
/// Immutable; any thread.
/// </summary>
public sealed class ScramSalts
{
    private readonly byte[] _secret;

    /// <param name="secret">Random bytes, for example 32, kept as long as the salts should stay the same. Nodes with
    /// the same secret give the same responses.</param>
    public ScramSalts(ReadOnlySpan<byte> secret) => _secret = secret.ToArray();

    /// <summary>Salts that are valid until the process ends.</summary>
    public static ScramSalts CreateRandom() => new(RandomNumberGenerator.GetBytes(32));

    public byte[] GetSalt(string user) =>
        HMACSHA256.HashData(_secret, Encoding.UTF8.GetBytes(user))[..ScramVerifier.SaltLength];

    /// <summary>A verifier that matches no password.</summary>
    internal ScramVerifier CreateMockVerifier(string user, int iterations) =>
        new(
            iterations,
            GetSalt(user),
            RandomNumberGenerator.GetBytes(ScramKeys.KeyLength),
            RandomNumberGenerator.GetBytes(ScramKeys.KeyLength)
        );
}
