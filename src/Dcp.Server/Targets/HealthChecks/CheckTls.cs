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
    internal static async Task<CheckResult?> NegotiateAsync(CheckRequest request, CheckConnection checkConnection)
    {
        if (request.Login.TlsClient is not { } tls || request.Target.IsUnix)
            return null;
        FrontendMessages.WriteSslRequest(checkConnection.Connection);
        checkConnection.Connection.Flush();
        for (
            var isLastAttempt = false;
            checkConnection.Connection.Input.IsEmpty;
            isLastAttempt = !await checkConnection.WaitAsync()
        )
        {
            if (isLastAttempt)
                return checkConnection.NoResponseFailure("L6");
        }

        var response = checkConnection.Connection.Input.Length == 1 ? (char)checkConnection.Connection.Input[0] : '\0';
        checkConnection.Connection.Consume(checkConnection.Connection.Input.Length);
        if (response == 'N' && !request.Login.TlsRequired)
            return null;
        if (response != 'S')
            return CheckResult.Fail(
                "L6RSP",
                response == 'N' ? "server does not support TLS" : "no response to the SSL request"
            );
        return await EncryptAsync(checkConnection, tls, request.Target.Host);
    }

    /// <summary>Begins with TLS at once, and accepts any certificate. Null if the check can continue.</summary>
    internal static async Task<CheckResult?> StartDirectAsync(CheckConnection checkConnection, string host) =>
        s_unverifiedClient.Value is { Value: { } client }
            ? await EncryptAsync(checkConnection, client, host)
            : CheckResult.Fail("L6RSP", s_unverifiedClient.Value.Problems[0]);

    private static async Task<CheckResult?> EncryptAsync(CheckConnection checkConnection, TlsClient client, string host)
    {
        checkConnection.Connection.Owner = null;
        var handshake = await TlsConnection.ConnectAsync(
            checkConnection.Connection,
            new TlsTarget(client, host),
            checkConnection.RemainingTime
        );
        if (handshake.Connection is not { } encrypted)
            return CheckResult.Fail("L6RSP", handshake.Error ?? "TLS handshake failed");
        checkConnection.ReplaceConnection(encrypted);
        return null;
    }
}
