using System.Globalization;
using System.Text;

namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// Sends a GET request and checks the status of the response: CockroachDB's <c>/health?ready=1</c>, Patroni's
/// <c>/primary</c>. Patroni also reports the role and timeline of its PostgreSQL.
/// </summary>
internal static class HttpCheck
{
    /// <summary>Longest first line, which has the status.</summary>
    private const int MaxLineLength = 1024;

    internal static async Task<CheckResult> RunAsync(CheckRequest request)
    {
        var (checkConnection, failure) = await CheckConnection.OpenAsync(request);
        if (checkConnection is null)
            return failure!;
        using (checkConnection)
        {
            if (
                request.Config.Method.IsTls
                && await CheckTls.StartDirectAsync(checkConnection, request.Target.Host) is { } tlsFailure
            )
                return tlsFailure;
            checkConnection.SendGet(request.Target, request.Config.Method.Path);
            for (var isLastAttempt = false; ; isLastAttempt = !await checkConnection.WaitAsync())
            {
                var response = checkConnection.Connection.Input;
                var isComplete = isLastAttempt || checkConnection.Connection.InputEnded;
                if (
                    Evaluate(request, response, isComplete) is { } result
                    && !(request.Login.QueriesRole && PatroniResponse.NeedsMoreData(response, isComplete))
                )
                    return request.Login.QueriesRole
                        ? result with
                        {
                            HostInfo = PatroniResponse.Parse(response),
                        }
                        : result;
                if (isLastAttempt)
                    return checkConnection.NoResponseFailure("L7");
            }
        }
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
