using System.Buffers;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config.Hba;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>Logins that dcp checks itself: passwords in clear text, md5 and SCRAM, or none (trust).</summary>
internal static class PasswordLogin
{
    /// <summary>Runs the login. Afterwards, <see cref="ClientIdentity.ScramKeys"/> may have the keys.</summary>
    internal static async Task<StepOutcome> RunAsync(ClientSession session, HbaMethod method, UserSecret secret)
    {
        if (
            method == HbaMethod.Md5
            && secret.Kind is SecretKind.UnknownUser or SecretKind.NoPassword
            && AuthQuery.IsScramExpected(session)
        )
            method = HbaMethod.ScramSha256;
        FrontendLogin login = new(
            ToMethod(method),
            session.UserName,
            secret,
            session.Host.LoginOptions,
            GetChannelBinding(session)
        );
        using MessageAssembler assembler = new(AuthResponseReader.MaxLength);
        for (var step = login.Begin(session.Connection); step != LoginStep.Done; )
        {
            if (step == LoginStep.Failed)
                return await RejectAsync(session, login.Failure!);
            session.Connection.Flush();
            if (AuthResponseReader.TryRead(session.Connection, assembler) is var (type, body))
                step = login.WillDeriveKeys
                    ? await ReceiveOffloadedAsync(session, login, type, body)
                    : login.Receive(type, body, session.Connection);
            else if (!await session.WaitForEventAsync())
                return StepOutcome.SessionEnded;
        }

        session.Connection.Flush();
        if (login.Keys is { } keys)
            session.SetIdentity(session.Identity with { ScramKeys = keys });
        return StepOutcome.Done;
    }

    /// <summary>Asks for a password that another service will check. Null if the session has ended.</summary>
    internal static async Task<UserSecret?> RequestClearTextAsync(ClientSession session)
    {
        BackendMessages.WriteAuthenticationCleartextPassword(session.Connection);
        if (await AuthResponseReader.ReadAsync(session) is not { } response)
            return null;
        if (!PasswordMessage.TryParse(response, out var message))
            session.Fail(SqlState.ProtocolViolation, "invalid password packet");
        else if (!message.Password.IsEmpty)
            return UserSecret.Plain(WireText.GetString(message.Password));
        else
            await RejectPasswordAsync(session, "empty password");
        return null;
    }

    /// <summary>Rejects a clear-text password. Only the log shows the <paramref name="reason"/>.</summary>
    internal static Task<StepOutcome> RejectPasswordAsync(ClientSession session, string reason) =>
        RejectAsync(session, new("password authentication failed", SqlState.InvalidPassword) { Reason = reason });

    /// <summary>Answers a failed login, with a longer delay after repeated failures.</summary>
    /// <param name="detail">The error detail for the client; null for the default of password logins.</param>
    internal static async Task<StepOutcome> RejectAsync(
        ClientSession session,
        LoginFailure failure,
        string? detail = null
    )
    {
        if (failure.Reason is { } reason)
            session.Host.Log.LoginFailed(session.LogName, reason);
        if (
            LoginRule.GetClientAddress(session) is { } address
            && session.Host.LoginPenalty.RecordFailure(address) is var penalty
            && penalty > TimeSpan.Zero
        )
        {
            using Deadline pause = new(session.Signal, penalty);
            while (!pause.IsExpired)
            {
                if (!await session.WaitForEventAsync())
                    return StepOutcome.SessionEnded;
            }
        }

        return session.Fail(failure.SqlState, failure.Message, detail ?? GetErrorDetail(failure.SqlState));
    }

    /// <summary>
    /// The error is the same for a wrong password and an unknown user, so that clients cannot find out which users
    /// exist. Only methods without a password reveal an unknown user. Both texts are those of PgBouncer.
    /// </summary>
    private static string? GetErrorDetail(string sqlState) =>
        sqlState switch
        {
            SqlState.InvalidPassword => "Either password authentication failed, or there is no such user.",
            SqlState.InvalidAuthorization => "There is no such user.",
            _ => null,
        };

    private static LoginMethod ToMethod(HbaMethod method) =>
        method switch
        {
            HbaMethod.Trust => LoginMethod.Trust,
            HbaMethod.Password => LoginMethod.Plain,
            HbaMethod.ScramSha256 => LoginMethod.ScramSha256,
            _ => LoginMethod.Md5,
        };

    /// <summary>Over TLS, SCRAM can be bound to dcp's certificate (SCRAM-SHA-256-PLUS).</summary>
    private static ChannelBinding? GetChannelBinding(ClientSession session) =>
        session.Connection is TlsConnection { ServerEndPointBinding: { } hash }
            ? ChannelBinding.TlsServerEndPoint(hash)
            : null;

    private static async Task<LoginStep> ReceiveOffloadedAsync(
        ClientSession session,
        FrontendLogin login,
        byte type,
        byte[] body
    )
    {
        ArrayBufferWriter<byte> response = new();
        var step = await session.Reactor.OffloadAsync(() => login.Receive(type, body, response));
        session.Connection.Write(response.WrittenSpan);
        return step;
    }
}
