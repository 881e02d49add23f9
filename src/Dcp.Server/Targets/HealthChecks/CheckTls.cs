using Dcp.Net.Tls;
using Dcp.Wire;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>Encrypts a check's connection in the way of PostgreSQL's clients.</summary>
internal static class CheckTls
{
    /// <summary>
    /// Accepts any certificate, because these checks only ask for a status. Connections with data verify the
    /// certificate.
    /// </summary>
    private static readonly Lazy<TlsLoadResult<TlsClient>> s_unverifiedClient = new(() =>
        new TlsFiles { UsesBuiltinRecords = false }.LoadClient(TlsVerifyMode.None)
    );

    /// <summary>Requests encryption. Null if the check can continue.</summary>
    internal static async Task<CheckResult?> NegotiateAsync(CheckRequest request, CheckConnection check)
    {
        if (request.Access.Tls is not { } tls || request.Target.IsUnix)
            return null;
        FrontendMessages.WriteSslRequest(check.Connection);
        check.Connection.Flush();
        for (var isLast = false; check.Connection.Input.IsEmpty; isLast = !await check.WaitAsync())
        {
            if (isLast)
                return check.NoResponseFailure("L6");
        }

        var response = check.Connection.Input.Length == 1 ? (char)check.Connection.Input[0] : '\0';
        check.Connection.Consume(check.Connection.Input.Length);
        if (response == 'N' && !request.Access.TlsRequired)
            return null;
        if (response != 'S')
            return CheckResult.Fail(
                "L6RSP",
                response == 'N' ? "server does not support TLS" : "no response to the SSL request"
            );
        return await EncryptAsync(check, tls, request.Target.Host);
    }

    /// <summary>Begins with TLS at once, and accepts any certificate. Null if the check can continue.</summary>
    internal static async Task<CheckResult?> StartDirectAsync(CheckConnection check, string host) =>
        s_unverifiedClient.Value is { Value: { } client }
            ? await EncryptAsync(check, client, host)
            : CheckResult.Fail("L6RSP", s_unverifiedClient.Value.Problems[0]);

    private static async Task<CheckResult?> EncryptAsync(CheckConnection check, TlsClient client, string host)
    {
        check.Connection.Owner = null;
        var handshake = await TlsConnection.ConnectAsync(
            check.Connection,
            new TlsTarget(client, host),
            check.Remaining
        );
        if (handshake.Connection is not { } encrypted)
            return CheckResult.Fail("L6RSP", handshake.Error ?? "TLS handshake failed");
        check.Replace(encrypted);
        return null;
    }
}
