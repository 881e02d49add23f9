using System.Globalization;
using System.Text;

namespace Dcp.Server.Targets.Checks;

/// <summary>
/// Sends a GET request and checks the status of the answer: CockroachDB's <c>/health?ready=1</c>, Patroni's
/// <c>/primary</c>. Patroni also reports the role and timeline of its PostgreSQL.
/// </summary>
internal static class HttpCheck
{
    /// <summary>Longest first line, which has the status.</summary>
    private const int LongestLine = 1024;

    internal static async Task<CheckResult> RunAsync(CheckCall call)
    {
        var (line, failure) = await CheckLine.OpenAsync(call);
        if (line is null)
            return failure!;
        using (line)
        {
            if (call.Config.Method.IsTls && await CheckTls.BeginAsync(line, call.Target.Host) is { } refused)
                return refused;
            line.SendGet(call.Target, call.Config.Method.Path);
            for (var last = false; ; last = !await line.WaitAsync())
            {
                var answer = line.Connection.Input;
                var isWhole = last || line.Connection.InputEnded;
                if (
                    Judge(call, answer, isWhole) is { } result
                    && !(call.Access.AskRole && PatroniAnswer.IsUnfinished(answer, isWhole))
                )
                    return call.Access.AskRole ? result with { Facts = PatroniAnswer.Of(answer) } : result;
                if (last)
                    return line.Silence("L7");
            }
        }
    }

    /// <summary>Decides about the answer. Null if more of it is needed.</summary>
    private static CheckResult? Judge(CheckCall call, ReadOnlySpan<byte> answer, bool isWhole)
    {
        var end = answer.IndexOf((byte)'\n');
        if (end < 0 && answer.Length <= LongestLine)
            return null;
        var first = end < 0 ? "" : Encoding.ASCII.GetString(answer[..end]).TrimEnd('\r');
        if (
            !first.StartsWith("HTTP/1.", StringComparison.Ordinal)
            || first.Length < 12
            || !int.TryParse(first.AsSpan(9, 3), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
        )
            return CheckResult.Fail("L7RSP", "not an HTTP response");
        var isReadiness = call.Config.Method.IsReadiness;
        if (isReadiness && status == 503 && call.Config.Status != 503)
            return ReadinessAnswer.Judge(first[9..], answer, isWhole, call.WasReady);
        // A node reports its own readiness, so a redirect to another one is a failure.
        var fits =
            call.Config.Status is { } wanted ? status == wanted
            : isReadiness ? status == 200
            : status is >= 200 and < 400;
        return fits ? CheckResult.Pass("L7OK", first[9..]) : CheckResult.Fail("L7STS", first[9..]);
    }
}
