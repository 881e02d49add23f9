using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Logins by Kerberos (gss): the client presents a ticket for dcp's service, and the rule decides which users its
/// principal may log in as. dcp gets no password, and cannot use the ticket for server connections.
/// </summary>
internal static class KerberosLogin
{
    internal static async Task<StepOutcome> RunAsync(ClientSession session, LoginRule rule)
    {
        var keyFile = session.Host.Settings.KrbServerKeyFile;
        var problem = "";
        using var context = await session.Reactor.OffloadAsync(() => KerberosContext.Open(keyFile, out problem));
        if (context is null)
            return await RejectAsync(session, problem);
        BackendMessages.WriteAuthentication(session.Connection, AuthenticationKind.Gss, []);
        while (context.Principal is null)
        {
            if (await AuthResponseReader.ReadAsync(session) is not { } token)
                return StepOutcome.SessionEnded;
            var (rejection, response) = await session.Reactor.OffloadAsync(() =>
                (context.Accept(token, out var responseToken), responseToken)
            );
            if (rejection is not null)
                return await RejectAsync(session, rejection);
            if (response.Length > 0)
                BackendMessages.WriteAuthentication(session.Connection, AuthenticationKind.GssContinue, response);
        }

        if (rule.Realm!.GetRejectionReason(context.Principal, session.UserName, rule.Map) is { } reason)
            return await RejectAsync(session, reason);
        session.SetIdentity(session.Identity with { Principal = context.Principal });
        return StepOutcome.Done;
    }

    private static Task<StepOutcome> RejectAsync(ClientSession session, string reason) =>
        PasswordLogin.RejectAsync(
            session,
            new LoginFailure("GSSAPI authentication failed", SqlState.InvalidAuthorization) { Reason = reason },
            "See the pooler's log for details."
        );
}
