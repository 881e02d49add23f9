using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>A user of a database entry, by the names that clients use.</summary>
internal readonly record struct LoginName(string Database, string User)
{
    /// <summary>A standby's pool has the name of its primary's.</summary>
    internal static LoginName Of(Pool pool) => new((pool.Database.Parent ?? pool.Database).Name, pool.User.Name);
}

/// <summary>A client's password that the database has accepted (pass-through authentication).</summary>
/// <param name="Location">The database that has accepted it: see <see cref="GetLocation"/>.</param>
/// <param name="VerifiedAt">The time at which the successful login began (timestamp).</param>
/// <param name="RoleId">Tells the role from an earlier one of the same name; null if unknown.</param>
internal sealed record VerifiedPassword(UserSecret Secret, string Location, long VerifiedAt, string? RoleId)
{
    private readonly byte[] _hash = SHA256.HashData(Secret.Password);

    /// <summary>The database has since rejected a login with it.</summary>
    internal bool IsRejected { get; init; }

    /// <summary>The last sweep found neither a client nor a server that needs it.</summary>
    internal bool WasUnused { get; init; }

    /// <summary>Changes if a reload points the entry to another database, which may have other passwords.</summary>
    /// <param name="isReplication">Physical replication connects to no database, so it proves no right to one.</param>
    internal static string GetLocation(DatabaseConfig entry, bool isReplication) =>
        $"{string.Join(',', entry.Targets)}\0{(isReplication ? "" : entry.DbName)}\0{entry.StartupOptions}";

    /// <summary>Compares hashes, so that the time reveals neither the password nor its length.</summary>
    internal bool Matches(UserSecret secret)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(secret.Password, hash);
        return CryptographicOperations.FixedTimeEquals(hash, _hash);
    }
}

/// <summary>
/// The last verified password of each pass-through user. It admits clients for auth_passthrough_ttl, and opens the
/// user's servers for as long as the user has clients or servers. It is kept apart from the secrets of auth_query,
/// which SHOW FDS lists and health checks may use. Any thread.
/// </summary>
internal sealed class VerifiedPasswords(DatabaseRegistry registry, TimeProvider clock)
{
    private static readonly TimeSpan s_sweepInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<LoginName, VerifiedPassword> _passwords = new();
    private long _sweptAt;

    internal IEnumerable<LoginName> Names => _passwords.Keys;

    internal VerifiedPassword? Find(LoginName name) => _passwords.GetValueOrDefault(name);

    /// <summary>The password may admit clients without another login to the database.</summary>
    internal bool IsFresh(VerifiedPassword password) =>
        !password.IsRejected && clock.GetElapsedTime(password.VerifiedAt) < registry.Settings.AuthPassthroughTtl;

    /// <summary>Keeps a password, unless another one was verified later.</summary>
    internal void Store(LoginName name, VerifiedPassword password) =>
        _passwords.AddOrUpdate(name, password, (_, known) =>
            known.VerifiedAt > password.VerifiedAt ? known with { WasUnused = false } : password
        );

    /// <summary>Records that the database has rejected this secret. False if it is not the user's known one.</summary>
    internal bool OnRejected(LoginName name, UserSecret secret)
    {
        if (Find(name) is not { } known || !known.Matches(secret))
            return false;
        _passwords.TryUpdate(name, known with { IsRejected = true }, known);
        return true;
    }

    /// <summary>
    /// Makes the database check the user's next login. A verification that has already begun does not count.
    /// </summary>
    internal void Revoke(string user)
    {
        foreach (var (name, known) in _passwords.Where(pair => pair.Key.User == user))
            Store(name, known with { IsRejected = true, VerifiedAt = clock.GetTimestamp() });
    }

    /// <summary>
    /// Forgets passwords that are no longer needed. That takes two sweeps, because a client that has just been admitted
    /// or taken over may not have its pool yet. One thread.
    /// </summary>
    internal void OnHeartbeat(PoolSet pools)
    {
        if (clock.GetElapsedTime(_sweptAt) < s_sweepInterval)
            return;
        _sweptAt = clock.GetTimestamp();
        HashSet<LoginName>? usedNames = null;
        foreach (var (name, password) in _passwords)
        {
            var isUnused =
                !IsFresh(password)
                && !(
                    usedNames ??= [.. pools.All.Where(pool => pool.UnusedSince is null).Select(LoginName.Of)]
                ).Contains(name);
            if (isUnused && password.WasUnused)
                _passwords.TryRemove(new(name, password));
            else if (isUnused != password.WasUnused)
                _passwords.TryUpdate(name, password with { WasUnused = isUnused }, password);
        }
    }
}
