using Dcp.Net.Tls;
using Dcp.Wire;

namespace Dcp.Server.Targets.Checks;

/// <summary>Encrypts a check's connection in the way of PostgreSQL's clients.</summary>
internal static class CheckTls
{
    /// <summary>
    /// Accepts any certificate, because these checks only ask for a status. Connections with data verify the
    /// certificate.
    /// </summary>
    private static readonly Lazy<TlsLoaded<TlsClient>> s_anyone = new(() =>
        new TlsFiles { SealsRecords = false }.LoadClient(TlsCheck.None)
    );

    /// <summary>Requests encryption. Null if the check can continue.</summary>
    internal static async Task<CheckResult?> OfferAsync(CheckCall call, CheckLine line)
    {
        if (call.Access.Tls is not { } tls || call.Target.IsUnix)
            return null;
        FrontendMessages.WriteSslRequest(line.Connection);
        line.Connection.Flush();
        for (var last = false; line.Connection.Input.IsEmpty; last = !await line.WaitAsync())
        {
            if (last)
                return line.Silence("L6");
        }

        var answer = line.Connection.Input.Length == 1 ? (char)line.Connection.Input[0] : '\0';
        line.Connection.Consume(line.Connection.Input.Length);
        if (answer == 'N' && !call.Access.TlsRequired)
            return null;
        if (answer != 'S')
            return CheckResult.Fail(
                "L6RSP",
                answer == 'N' ? "server does not support TLS" : "no response to the SSL request"
            );
        return await EncryptAsync(line, tls, call.Target.Host);
    }

    /// <summary>Begins with TLS at once, and accepts any certificate. Null if the check can continue.</summary>
    internal static async Task<CheckResult?> BeginAsync(CheckLine line, string host) =>
        s_anyone.Value is { Value: { } anyone }
            ? await EncryptAsync(line, anyone, host)
            : CheckResult.Fail("L6RSP", s_anyone.Value.Problems[0]);

    private static async Task<CheckResult?> EncryptAsync(CheckLine line, TlsClient client, string host)
    {
        line.Connection.Owner = null;
        var secured = await TlsConnection.ConnectAsync(line.Connection, new TlsTarget(client, host), line.Left);
        if (secured.Connection is not { } encrypted)
            return CheckResult.Fail("L6RSP", secured.Error ?? "TLS handshake failed");
        line.Replace(encrypted);
        return null;
    }
}
