using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>The order in which waiting passwords are verified, so that guessing does not delay real users.</summary>
internal enum VerificationPriority
{
    /// <summary>The password was correct the last time.</summary>
    KnownPassword,
    Normal,

    /// <summary>The client's address has failed a login within the last minute.</summary>
    SuspectAddress,
}

/// <summary>A client's password that waits for the database's verdict.</summary>
internal sealed class Verification(ClientSession session, DatabaseConfig entry, UserSecret secret)
{
    internal ClientSession Session { get; } = session;

    internal string LogName { get; } = session.LogName;

    internal LoginName Name { get; } = new(session.DatabaseName, session.UserName);

    internal UserSecret Secret { get; } = secret;

    /// <summary>Entries with the same hosts share the limit of simultaneous verifications.</summary>
    internal string Hosts { get; } = string.Join(',', entry.Targets);

    internal bool IsReplication { get; } = session.Identity.Replication == ReplicationMode.Physical;

    internal VerificationPriority Priority { get; init; }

    /// <summary>Set on the session's reactor, together with its signal.</summary>
    internal PasswordVerdict? Verdict { get; set; }

    /// <summary>The position in the queue. This and the following members are for the queue's reactor.</summary>
    internal LinkedListNode<Verification> Node => field ??= new(this);

    internal bool IsAbandoned { get; set; }

    internal bool WasDelayLogged { get; set; }
}

/// <summary>
/// Limits the logins with which dcp verifies passwords, and keeps the accepted ones. A few run at a time for each set
/// of hosts, but only one for a user of a database, and a failed one keeps its slot for a moment. Waiting clients with
/// the same password share one login. Its state is on the first reactor.
/// </summary>
internal sealed class VerificationQueue(SessionHost host)
{
    internal const int MaxConcurrent = 4;

    private static readonly TimeSpan s_pauseAfterRejection = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly StopRequest s_roleReplaced = StopRequest.Fatal(
        SqlState.AdminShutdown,
        "the role was dropped and created again"
    );

    private readonly LinkedList<Verification> _waiting = new();
    private readonly List<Verification> _running = [];

    private Reactor Reactor => host.Reactors[0];

    private VerifiedPasswords Passwords => host.Pools.VerifiedPasswords;

    /// <summary>The database has recently accepted this password. Any thread.</summary>
    internal bool IsVerified(LoginName name, DatabaseConfig entry, UserSecret secret, bool isReplication) =>
        Passwords.Find(name) is { } known
        && known.Matches(secret)
        && Passwords.IsFresh(known)
        && known.Location == VerifiedPassword.GetLocation(entry, isReplication);

    /// <summary>Any thread.</summary>
    internal void Add(Verification verification) =>
        Reactor.Post(() =>
        {
            _waiting.AddLast(verification.Node);
            if (CanStart(verification))
                StartNext();
        });

    /// <summary>Removes the password of a client that has disconnected. Any thread.</summary>
    internal void Abandon(Verification verification) =>
        Reactor.Post(() =>
        {
            verification.IsAbandoned = true;
            verification.Node.List?.Remove(verification.Node);
        });

    private bool CanStart(Verification verification) =>
        _running.Count(other => other.Hosts == verification.Hosts) < MaxConcurrent
        && !_running.Exists(other => other.Name == verification.Name);

    private void StartNext()
    {
        while (_waiting.Where(CanStart).MinBy(verification => verification.Priority) is { } next)
        {
            // A client that comes later does not share this login, because its password may be newer than the login.
            Verification[] batch = [.. _waiting.Where(other => IsSameLogin(other, next))];
            foreach (var verification in batch)
                _waiting.Remove(verification.Node);
            if (host.Registry.Config.FindDatabase(next.Name.Database) is not { } entry)
                Complete(batch, new(VerdictKind.Rejected, "no such database"));
            else if (IsVerified(next.Name, entry, next.Secret, next.IsReplication))
                Complete(batch, PasswordVerdict.Accepted);
            else
                _ = host.Log.WatchAsync(RunAsync(batch), next.LogName);
        }
    }

    private static bool IsSameLogin(Verification first, Verification second) =>
        first.Name == second.Name
        && first.IsReplication == second.IsReplication
        && CryptographicOperations.FixedTimeEquals(first.Secret.Password, second.Secret.Password);

    private async Task RunAsync(Verification[] batch)
    {
        _running.Add(batch[0]);
        PasswordVerdict verdict = new(VerdictKind.Unverifiable, CloseReason.InternalError.Text);
        try
        {
            verdict = await VerifyAsync(batch[0]);
        }
        finally
        {
            Complete(batch, verdict);
            var pause = verdict.Kind switch
            {
                VerdictKind.Accepted => TimeSpan.Zero,
                VerdictKind.Unavailable => s_retryDelay,
                _ => s_pauseAfterRejection,
            };
            Reactor.Schedule(pause, () =>
            {
                _running.Remove(batch[0]);
                StartNext();
            });
        }
    }

    private async Task<PasswordVerdict> VerifyAsync(Verification verification)
    {
        var (name, secret, startedAt) = (verification.Name, verification.Secret, Reactor.Clock.GetTimestamp());
        if (host.Registry.FindOrCreate(name.Database) is not { } database)
            return new(VerdictKind.Rejected, "no such database");
        var location = VerifiedPassword.GetLocation(database.Config, verification.IsReplication);
        PasswordVerifier verifier = new(host.Pools, database, new(name.User, secret), Reactor)
        {
            IsReplication = verification.IsReplication,
        };
        var verdict = await verifier.RunAsync();
        host.Pools.LoginFailureReporter.RecordVerification(database, name.User, verdict);
        if (verdict.Kind == VerdictKind.Accepted)
            Store(name, database, new VerifiedPassword(secret, location, startedAt, verdict.RoleId));
        else if (verdict.Kind != VerdictKind.Unavailable)
            Passwords.OnRejected(name, secret);
        // Clients can name any database of the fallback entry.
        if (verdict.Kind != VerdictKind.Accepted && database.Pools.All.Count == 0)
            host.Pools.RemoveIfUnused(database);
        return verdict;
    }

    /// <summary>
    /// A role with a new password keeps its clients and servers, as on direct connections. A new role of the same name
    /// must not get the old role's servers, nor its clients the new role's privileges.
    /// </summary>
    private void Store(LoginName name, Database database, VerifiedPassword password)
    {
        Pool[] pools = [.. database.GetPoolsOf(name.User)];
        if (Passwords.Find(name) is { } known)
        {
            var hasChanged = !known.Matches(password.Secret);
            var hasIds = known.RoleId is not null && password.RoleId is not null;
            var mayBeNewRole = hasIds ? known.RoleId != password.RoleId : hasChanged;
            foreach (var pool in mayBeNewRole ? pools : [])
                pool.CloseAll(CloseReason.PasswordChanged);
            if (mayBeNewRole && hasIds && hasChanged)
                host.StopSessions(s_roleReplaced, session =>
                    session.Pool is not null
                    && session.ConnectedAt < password.VerifiedAt
                    && new LoginName(session.DatabaseName, session.UserName) == name
                );
            password = password with { RoleId = password.RoleId ?? (hasChanged ? null : known.RoleId) };
        }

        Passwords.Store(name, password);
        foreach (var pool in pools)
            pool.ClearLoginFailure();
    }

    /// <summary>Without a verdict, clients keep waiting until client_login_timeout, as in any other outage.</summary>
    private void Complete(Verification[] batch, PasswordVerdict verdict)
    {
        foreach (var verification in batch.Where(verification => !verification.IsAbandoned))
        {
            if (verdict.Kind != VerdictKind.Unavailable)
            {
                verification.Session.Reactor.Post(() =>
                {
                    verification.Verdict = verdict;
                    verification.Session.Signal.Set();
                });
                continue;
            }

            if (!verification.WasDelayLogged)
                host.Log.ClientProblem(verification.LogName, $"cannot verify the password yet: {verdict.Reason}");
            verification.WasDelayLogged = true;
            _waiting.AddLast(verification.Node);
        }
    }
}
