using System.Text;
using Dcp.Server.Targets;
using Dcp.Server.Targets.Checks;

namespace Dcp.Server.Sizing;

/// <summary>
/// Fetches a node's <c>/_status/vars</c>. A secure node only answers checks without TLS, and redirects other requests
/// to https on the same port, so dcp uses that. As in the check, the certificate is not verified (a node may have the
/// console's, ui.crt), because dcp sends no secret and only receives figures. Reactor thread.
/// </summary>
internal static class VarsRequest
{
    /// <summary>Longest page, in bytes. No node has that many metrics.</summary>
    private const long Longest = 64L * 1024 * 1024;

    /// <summary>Length of <c>HTTP/1.1 200</c>.</summary>
    private const int StatusEnd = 12;

    private static readonly CheckResult s_wantsTls = CheckResult.Fail("L7STS", "redirected");

    /// <summary>The page, or the error.</summary>
    internal static async Task<(VarsReader? Page, CheckResult? Failure)> RunAsync(CheckCall call)
    {
        var isTls = call.Config.Method.IsTls;
        var answer = await AskAsync(call, isTls);
        return !isTls && ReferenceEquals(answer.Failure, s_wantsTls) ? await AskAsync(call, isTls: true) : answer;
    }

    private static async Task<(VarsReader? Page, CheckResult? Failure)> AskAsync(CheckCall call, bool isTls)
    {
        var (line, failure) = await CheckLine.OpenAsync(call);
        if (line is null)
            return (null, failure);
        using (line)
        {
            if (isTls && await CheckTls.BeginAsync(line, call.Target.Host) is { } refused)
                return (null, refused);

            line.SendGet(call.Target, call.Config.Method.Path);
            return await ReadAsync(line);
        }
    }

    private static async Task<(VarsReader? Page, CheckResult? Failure)> ReadAsync(CheckLine line)
    {
        VarsReader page = new();
        long length = 0;
        for (var last = false; ; last = !await line.WaitAsync())
        {
            // The first line may arrive in pieces.
            if (length == 0 && line.Connection.Input.Length < StatusEnd && !last)
                continue;
            if (length == 0 && !line.Connection.Input.IsEmpty && Status(line.Connection.Input) is { } wrong)
                return (null, wrong);
            length += line.Connection.Input.Length;
            page.Feed(line.Connection.Input);
            line.Connection.Consume(line.Connection.Input.Length);
            if (length > Longest)
                return (null, CheckResult.Fail("L7RSP", "incomplete HTTP response"));
            if (!last)
                continue;
            return line.IsOver || length == 0 ? (null, line.Silence("L7")) : (page, null);
        }
    }

    /// <summary>The error in the answer's first line; null if there is none.</summary>
    private static CheckResult? Status(ReadOnlySpan<byte> input)
    {
        var first = Encoding.ASCII.GetString(input[..Math.Min(input.Length, StatusEnd)]);
        if (first.Length < StatusEnd || !first.StartsWith("HTTP/1.", StringComparison.Ordinal))
            return CheckResult.Fail("L7STS", first);
        return first[9..] switch
        {
            "200" => null,
            "301" or "302" or "307" or "308" => s_wantsTls,
            _ => CheckResult.Fail("L7STS", first),
        };
    }
}
