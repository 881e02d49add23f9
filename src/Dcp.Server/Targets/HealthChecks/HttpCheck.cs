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
        var (check, failure) = await CheckConnection.OpenAsync(request);
        if (check is null)
            return failure!;
        using (check)
        {
            if (
                request.Config.Method.IsTls
                && await CheckTls.StartDirectAsync(check, request.Target.Host) is { } tlsFailure
            )
                return tlsFailure;
            check.SendGet(request.Target, request.Config.Method.Path);
            for (var isLast = false; ; isLast = !await check.WaitAsync())
            {
                var response = check.Connection.Input;
                var isComplete = isLast || check.Connection.InputEnded;
                if (
                    Evaluate(request, response, isComplete) is { } result
                    && !(request.Access.QueriesRole && PatroniResponse.NeedsMoreData(response, isComplete))
                )
                    return request.Access.QueriesRole
                        ? result with
                        {
                            HostInfo = PatroniResponse.Parse(response),
                        }
                        : result;
                if (isLast)
                    return check.NoResponseFailure("L7");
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
        var isReadiness = request.Config.Method.IsReadiness;
        if (isReadiness && status == 503 && request.Config.Status != 503)
            return ReadinessResponse.Evaluate(statusLine[9..], response, isComplete, request.WasReady);
        // A node reports its own readiness, so a redirect to another one is a failure.
        var isExpected =
            request.Config.Status is { } expected ? status == expected
            : isReadiness ? status == 200
            : status is >= 200 and < 400;
        return isExpected ? CheckResult.Pass("L7OK", statusLine[9..]) : CheckResult.Fail("L7STS", statusLine[9..]);
    }
}
