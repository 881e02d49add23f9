using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Logins that the database checks (passthrough). dcp asks for the password in clear text, because relaying one SCRAM
/// exchange would give it no key for the next server connection.
/// </summary>
internal static class PassthroughLogin
{
    private static readonly TimeSpan s_pausePollInterval = TimeSpan.FromMilliseconds(100);

    internal static async Task<StepOutcome> RunAsync(ClientSession session)
    {
        var host = session.Host;
        if (
            host.Settings.AuthPassthroughRequireTls
            && session.Identity.TlsDescription.Length == 0
            && session.Connection.PeerUserId is null
        )
            return session.Fail(
                SqlState.InvalidAuthorization,
                "SSL required",
                "Pass-through authentication needs TLS or a Unix socket, unless auth_passthrough_require_tls is 0."
            );
        if (await PasswordLogin.RequestClearTextAsync(session) is not { } secret)
            return StepOutcome.SessionEnded;
        // Only looked up, not created, so that a client that has not logged in uses no memory.
        if (session.Identity.IsWrongAddress || host.Registry.Config.FindDatabase(session.DatabaseName) is not { } entry)
            return await PasswordLogin.RejectPasswordAsync(session, "no such database");
        var isReplication = session.Identity.Replication == ReplicationMode.Physical;
        if (host.Verifications.IsVerified(new(session.DatabaseName, session.UserName), entry, secret, isReplication))
            return StepOutcome.Done;
        if (
            await WaitWhilePausedAsync(session) != StepOutcome.Done
            || await VerifyAsync(session, entry, secret) is not { } verdict
        )
            return StepOutcome.SessionEnded;
        if (verdict.Kind == VerdictKind.Accepted)
            return StepOutcome.Done;
        if (verdict.Error is not { } error)
            return await PasswordLogin.RejectPasswordAsync(session, verdict.Reason);
        BackendMessages.WriteAuthenticationOk(session.Connection);
        return session.Fail(error.SqlState, error.Message, error.Detail);
    }

    /// <summary>dcp does not connect to a paused or disabled database.</summary>
    private static async Task<StepOutcome> WaitWhilePausedAsync(ClientSession session)
    {
        while (true)
        {
            var database = session.Host.Registry.Find(session.DatabaseName);
            if (database is { IsDisabled: true })
                return session.Fail(SqlState.ObjectNotInPrerequisiteState, $"database \"{database.Name}\" is disabled");
            if (database is not { IsPaused: true } && !session.Host.Pools.IsAllPaused)
                return StepOutcome.Done;
            using Deadline pause = new(session.Signal, s_pausePollInterval);
            if (!await session.WaitForEventAsync())
                return StepOutcome.SessionEnded;
        }
    }

    /// <summary>Waits for the database's verdict. Null if the session has ended.</summary>
    private static async Task<PasswordVerdict?> VerifyAsync(
        ClientSession session,
        DatabaseConfig entry,
        UserSecret secret
    )
    {
        Verification verification = new(session, entry, secret) { Priority = GetPriority(session, secret) };
        session.Host.Verifications.Add(verification);
        while (verification.Verdict is null)
        {
            if (await session.WaitForEventAsync())
                continue;
            session.Host.Verifications.Abandon(verification);
            return null;
        }

        return verification.Verdict;
    }

    private static VerificationPriority GetPriority(ClientSession session, UserSecret secret) =>
        session.Host.Pools.VerifiedPasswords.Find(new(session.DatabaseName, session.UserName))
            is { IsRejected: false } known
        && known.Matches(secret)
            ? VerificationPriority.KnownPassword
        : LoginRule.GetClientAddress(session) is { } address && session.Host.LoginPenalty.HasFailed(address)
            ? VerificationPriority.SuspectAddress
        : VerificationPriority.Normal;
}
