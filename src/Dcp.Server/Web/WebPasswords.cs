using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Web;

/// <summary>
/// Checks passwords against stored secrets. An unknown user takes the same time as a wrong password. At most two
/// passwords are checked at a time, so that guessing cannot use up the host's CPU. Any thread.
/// </summary>
internal sealed class WebPasswords : IDisposable
{
    private const int MaxConcurrentChecks = 2;

    /// <summary>Longer passwords are refused without a check.</summary>
    internal const int MaxPasswordLength = 1000;

    private static readonly UserSecret s_dummySecret = UserSecret.Parse(
        ScramVerifier.Create(RandomNumberGenerator.GetBytes(16)).ToString()
    );

    private readonly SemaphoreSlim _semaphore = new(MaxConcurrentChecks);

    /// <summary>The user, or null if the name is unknown or the password is wrong.</summary>
    internal async Task<WebUser?> AuthenticateAsync(
        DcpConfig config,
        string name,
        string password,
        CancellationToken cancellation
    )
    {
        if (password.Length is 0 or > MaxPasswordLength || name.Length > MaxPasswordLength)
            return null;
        var user = config.Web?.Users.FirstOrDefault(configuredUser =>
            !configuredUser.IsToken && configuredUser.Name == name
        );
        var secret = user is null ? null : WebLogin.GetSecret(config, user);
        await _semaphore.WaitAsync(cancellation);
        try
        {
            var isValid = Matches(secret is { IsEmpty: false } ? secret : s_dummySecret, name, password);
            return isValid && secret is not null ? user : null;
        }
        finally
        {
            _semaphore.Release();
        }
    }

    public void Dispose() => _semaphore.Dispose();

    private static bool Matches(UserSecret secret, string name, string password)
    {
        var bytes = Encoding.UTF8.GetBytes(password);
        if (secret.Verifier is { } verifier)
            return CryptographicOperations.FixedTimeEquals(
                ScramKeys.Derive(bytes, verifier.Salt, verifier.Iterations).StoredKey,
                verifier.StoredKey
            );
        return secret.Md5Hash is { } hash
            ? FixedTimeEquals(Encoding.UTF8.GetBytes(hash), Encoding.UTF8.GetBytes(Md5Password.Hash(name, bytes)))
            : FixedTimeEquals(secret.Password, bytes);
    }

    /// <summary>
    /// Compares hashes, which always have the same length, so that neither time nor length reveals anything.
    /// </summary>
    private static bool FixedTimeEquals(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(left), SHA256.HashData(right));
}
