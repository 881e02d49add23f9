using Dcp.Server.Config.Hba;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Logins that an outside service checks: a directory server (ldap) or the operating system's modules (pam). dcp asks
/// the client for its password in clear text, and also uses it to open the user's own servers.
/// </summary>
internal static class ExternalLogin
{
    /// <summary>The directory's share of client_login_timeout. The rest is for telling the client the cause.</summary>
    private const double DirectoryTimeShare = 0.9;

    internal static async Task<StepOutcome> RunAsync(ClientSession session, LoginRule rule)
    {
        if (await PasswordLogin.RequestClearTextAsync(session) is not { Text: { } password } secret)
            return StepOutcome.SessionEnded;
        if (await VerifyAsync(session, rule, password) is not { } verdict)
            return StepOutcome.SessionEnded;
        switch (verdict.Kind)
        {
            case VerdictKind.Accepted:
                session.SetIdentity(session.Identity with { Password = secret });
                return StepOutcome.Done;
            case VerdictKind.Unavailable:
                session.Host.Log.LoginFailed(session.LogName, verdict.Reason);
                return session.Fail(
                    SqlState.InvalidAuthorization,
                    LoginFailureReporter.DirectoryOutageMessage,
                    "The pooler could not use the directory. See its log for details."
                );
            default:
                // A failure that only some users cause must look like a wrong password, or it would reveal them.
                return await PasswordLogin.RejectPasswordAsync(session, verdict.Reason);
        }
    }

    /// <summary>Waits for the service's verdict. Null if the session ends first, which also ends the check.</summary>
    private static async Task<PasswordVerdict?> VerifyAsync(ClientSession session, LoginRule rule, string password)
    {
        if (session.TryFinish())
            return null;
        using CancellationTokenSource sessionEnd = new();
        var check = CheckAsync();
        while (!check.IsCompleted)
        {
            if (await session.WaitForEventAsync())
                continue;
            await sessionEnd.CancelAsync();
            if (await check is { Reason: [_, ..] reason })
                session.Host.Log.LoginFailed(session.LogName, reason);
            return null;
        }

        return await check;

        async Task<PasswordVerdict?> CheckAsync()
        {
            try
            {
                return rule.Method == HbaMethod.Pam
                    ? await CheckByPamAsync(session, password, sessionEnd.Token)
                    : await CheckByLdapAsync(session, rule, password, sessionEnd.Token);
            }
            catch (OperationCanceledException)
            {
                return null;
            }
            finally
            {
                session.Signal.Set();
            }
        }
    }

    private static async Task<PasswordVerdict> CheckByPamAsync(
        ClientSession session,
        string password,
        CancellationToken cancellation
    )
    {
        PamRequest request = new(session.UserName, password, LoginRule.GetClientAddress(session)?.ToString() ?? "");
        var verdict = await await session.Reactor.OffloadAsync(() =>
            PamHelperPool.Shared.CheckAsync(request, cancellation)
        );

        // A client that disconnects says nothing about the modules, which delay a wrong password on purpose.
        if (!cancellation.IsCancellationRequested || session.IsStopped)
            session.Host.Pools.LoginFailureReporter.RecordPamCheck(verdict);
        return verdict;
    }

    private static async Task<PasswordVerdict> CheckByLdapAsync(
        ClientSession session,
        LoginRule rule,
        string password,
        CancellationToken cancellation
    )
    {
        var reporter = session.Host.Pools.LoginFailureReporter;
        if (LdapOptions.Parse(rule.LdapOptionsText, out var error) is not { } options)
        {
            reporter.RecordInvalidLdapOptions(error);
            return new(VerdictKind.Unavailable, $"ldap: {error}");
        }

        var timeout = session.Host.Settings.ClientLoginTimeout * DirectoryTimeShare;
        LdapCheck check = new(options, session.UserName, password, session.Reactor.Clock);
        var verdict = await await session.Reactor.OffloadAsync(() => check.RunAsync(timeout, cancellation));
        reporter.RecordDirectoryCheck(string.Join(' ', options.Servers), verdict);
        foreach (var server in check.SilentServers)
        {
            if (reporter.RecordSilentDirectoryServer(server))
                session.Host.Log.Warn($"directory server {server} does not respond, which delays LDAP logins");
        }

        return verdict;
    }
}
