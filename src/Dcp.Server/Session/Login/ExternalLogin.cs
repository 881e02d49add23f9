using System.Text;
using Dcp.Server.Config.Hba;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Logins that an outside service checks: a directory server (ldap) or the operating system's modules (pam). dcp asks
/// the client for its password in clear text, and also uses it to open the user's own servers.
/// </summary>
internal static class ExternalLogin
{
    /// <summary>Runs the login. False if the session has ended.</summary>
    internal static async Task<bool> RunAsync(ClientSession session, LoginRule rule)
    {
        BackendMessages.WriteAuthenticationCleartextPassword(session.Connection);
        if (await ReadPasswordAsync(session) is not { } password)
            return false;
        if (password.Length == 0)
            return await PasswordLogin.RejectAsync(session, CreateFailure("empty password"));
        var user = session.UserName;
        var address = LoginRule.GetClientAddress(session)?.ToString();
        var failureReason =
            rule.Method == HbaMethod.Pam
                ? await Pam.CheckAsync(user, password, address)
                : await await session.Reactor.OffloadAsync(() =>
                    Ldap.CheckAsync(
                        rule.LdapOptionsText,
                        user,
                        password,
                        session.Host.Settings.ClientLoginTimeout,
                        session.Reactor.Clock
                    )
                );
        if (failureReason is not null)
            return await PasswordLogin.RejectAsync(session, CreateFailure(failureReason));
        session.SetIdentity(session.Identity with { Password = UserSecret.Plain(password) });
        return true;
    }

    private static LoginFailure CreateFailure(string reason) =>
        new("password authentication failed", SqlState.InvalidPassword) { Reason = reason };

    /// <summary>Reads the password. Null if the session has ended without one.</summary>
    private static async Task<string?> ReadPasswordAsync(ClientSession session)
    {
        if (await AuthResponseReader.ReadAsync(session) is not { } response)
            return null;
        if (PasswordMessage.TryParse(response, out var message))
            return Encoding.UTF8.GetString(message.Password);
        session.Fail(SqlState.ProtocolViolation, "invalid password packet");
        return null;
    }
}
