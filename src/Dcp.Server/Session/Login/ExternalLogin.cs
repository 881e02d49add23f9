using Dcp.Server.Config.Hba;

namespace Dcp.Server.Session;

/// <summary>
/// Logins that an outside service checks: a directory server (ldap) or the operating system's modules (pam). dcp asks
/// the client for its password in clear text, and also uses it to open the user's own servers.
/// </summary>
internal static class ExternalLogin
{
    internal static async Task<StepOutcome> RunAsync(ClientSession session, LoginRule rule)
    {
        if (await PasswordLogin.RequestClearTextAsync(session) is not { Text: { } password } secret)
            return StepOutcome.SessionEnded;
        var user = session.UserName;
        var address = LoginRule.GetClientAddress(session)?.ToString();
        var timeout = session.Host.Settings.ClientLoginTimeout;
        var failureReason =
            rule.Method == HbaMethod.Pam
                ? await Pam.CheckAsync(user, password, address)
                : await await session.Reactor.OffloadAsync(() =>
                    Ldap.CheckAsync(rule.LdapOptionsText, user, password, timeout, session.Reactor.Clock)
                );
        if (failureReason is not null)
            return await PasswordLogin.RejectPasswordAsync(session, failureReason);
        session.SetIdentity(session.Identity with { Password = secret });
        return StepOutcome.Done;
    }
}
