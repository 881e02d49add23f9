using System.Globalization;
using System.Text;
using Dcp.Net.Tls;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// Sends a GET request and checks the status of the response: CockroachDB's <c>/health?ready=1</c>, Patroni's
/// <c>/primary</c>. Patroni also reports the state, role and timeline of its PostgreSQL.
/// </summary>
internal static class HttpCheck
{
    /// <summary>Longest first line, which has the status.</summary>
    private const int MaxLineLength = 1024;

    /// <summary>
    /// Accepts any certificate, because these requests only ask for a status. Connections with data verify the
    /// certificate.
    /// </summary>
    private static readonly Lazy<TlsLoadResult<TlsClientSettings>> s_unverifiedTls = new(() =>
        new TlsFiles { UsesBuiltinRecords = false }.LoadClient(TlsVerifyMode.None)
    );

    internal static async Task<CheckResult> RunAsync(CheckRequest request)
    {
        var (host, failure) = await SendGetAsync(request, request.Config.Method.IsTls);
        if (host is null)
            return failure!;
        using (host)
        {
            for (var isLastAttempt = false; ; isLastAttempt = !await host.WaitAsync())
            {
                var response = host.Connection.Input;
                var isComplete = isLastAttempt || host.Connection.InputEnded;
                if (
                    Evaluate(request, response, isComplete) is { } result
                    && !(
                        (request.QueriesRole || result.IsUnavailable)
                        && PatroniResponse.NeedsMoreData(response, isComplete)
                    )
                )
                    return result with
                    {
                        HostInfo = request.QueriesRole ? PatroniResponse.Parse(response) : null,
                        DownState = result.IsUnavailable ? PatroniResponse.FindDownState(response) : null,
                    };
                if (isLastAttempt)
                    return host.NoResponseFailure("L7");
            }
        }
    }

    /// <summary>Connects and requests the check's page, after which the target closes the connection.</summary>
    internal static async Task<(HostConnection? Host, CheckResult? Failure)> SendGetAsync(
        CheckRequest request,
        bool isTls
    )
    {
        var (host, failure) = await HostConnection.OpenAsync(request.ToConnectRequest());
        if (host is null)
            return (null, failure);
        if (isTls && await EncryptAsync(host, request.Target.Host) is { } tlsFailure)
        {
            host.Dispose();
            return (null, tlsFailure);
        }

        var name = request.Target.IsUnix ? "localhost" : request.Target.Host;
        var text =
            $"GET {request.Config.Method.Path} HTTP/1.0\r\nHost: {(name.Contains(':') ? $"[{name}]" : name)}\r\n"
            + "User-Agent: dcp\r\nConnection: close\r\n\r\n";
        host.Connection.Write(Encoding.ASCII.GetBytes(text));
        host.ExpectResponse();
        host.Send();
        return (host, null);
    }

    /// <summary>Null if the check can continue.</summary>
    internal static async Task<CheckResult?> EncryptAsync(HostConnection host, string name)
    {
        if (s_unverifiedTls.Value.Value is not { } settings)
            return CheckResult.Fail("L6RSP", s_unverifiedTls.Value.Problems[0]);
        var handshake = await host.EncryptAsync(new TlsTarget(settings, name));
        return handshake.Connection is null
            ? CheckResult.Fail(
                handshake.Failure == TlsFailure.Timeout ? "L6TOUT" : "L6RSP",
                handshake.Error ?? "TLS handshake failed"
            )
            : null;
    }

    /// <summary>Decides about the response. Null if more of it is needed.</summary>
    private static CheckResult? Evaluate(CheckRequest request, ReadOnlySpan<byte> response, bool isComplete)
    {
        var end = response.IndexOf((byte)'\n');
        if (end < 0 && response.Length <= MaxLineLength)
            return null;
        var statusLine = end < 0 ? "" : Encoding.ASCII.GetString(response[..end]).TrimEnd('\r');
        if (
            !statusLine.StartsWith("HTTP/1.", StringComparison.Ordinal)
            || statusLine.Length < 12
            || !int.TryParse(statusLine.AsSpan(9, 3), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
        )
            return CheckResult.Fail("L7RSP", "not an HTTP response");
        var isReadiness = request.Config.Method.IsReadinessCheck;
        if (isReadiness && status == 503 && request.Config.ExpectedStatus != 503)
            return ReadinessResponse.Evaluate(statusLine[9..], response, isComplete, request.WasReady);
        // A node reports its own readiness, so a redirect to another one is a failure.
        var isExpected =
            request.Config.ExpectedStatus is { } expected ? status == expected
            : isReadiness ? status == 200
            : status is >= 200 and < 400;
        return isExpected ? CheckResult.Pass("L7OK", statusLine[9..]) : CheckResult.Fail("L7STS", statusLine[9..]);
    }
}
