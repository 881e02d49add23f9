using System.Text;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Fetches a node's <c>/_status/vars</c>. A secure node only answers checks without TLS, and redirects other requests
/// to https on the same port, so dcp uses that. As in the check, the certificate is not verified (a node may have the
/// console's, ui.crt), because dcp sends no secret and only receives statistics. Reactor thread.
/// </summary>
internal static class VarsRequest
{
    /// <summary>Longest page, in bytes. No node has that many metrics.</summary>
    private const long MaxPageBytes = 64L * 1024 * 1024;

    /// <summary>Length of <c>HTTP/1.1 200</c>.</summary>
    private const int StatusLength = 12;

    private static readonly CheckResult s_redirectToTls = CheckResult.Fail("L7STS", "redirected");

    /// <summary>The page, or the error.</summary>
    internal static async Task<(VarsReader? Page, CheckResult? Failure)> RunAsync(CheckRequest request)
    {
        var isTls = request.Config.Method.IsTls;
        var result = await FetchAsync(request, isTls);
        return !isTls && ReferenceEquals(result.Failure, s_redirectToTls)
            ? await FetchAsync(request, isTls: true)
            : result;
    }

    private static async Task<(VarsReader? Page, CheckResult? Failure)> FetchAsync(CheckRequest request, bool isTls)
    {
        var (check, failure) = await CheckConnection.OpenAsync(request);
        if (check is null)
            return (null, failure);
        using (check)
        {
            if (isTls && await CheckTls.StartDirectAsync(check, request.Target.Host) is { } tlsFailure)
                return (null, tlsFailure);

            check.SendGet(request.Target, request.Config.Method.Path);
            return await ReadAsync(check);
        }
    }

    private static async Task<(VarsReader? Page, CheckResult? Failure)> ReadAsync(CheckConnection check)
    {
        VarsReader page = new();
        long length = 0;
        for (var isLast = false; ; isLast = !await check.WaitAsync())
        {
            // The first line may arrive in pieces.
            if (length == 0 && check.Connection.Input.Length < StatusLength && !isLast)
                continue;
            if (
                length == 0
                && !check.Connection.Input.IsEmpty
                && CheckStatus(check.Connection.Input) is { } statusError
            )
                return (null, statusError);
            length += check.Connection.Input.Length;
            page.Feed(check.Connection.Input);
            check.Connection.Consume(check.Connection.Input.Length);
            if (length > MaxPageBytes)
                return (null, CheckResult.Fail("L7RSP", "incomplete HTTP response"));
            if (!isLast)
                continue;
            return check.IsExpired || length == 0 ? (null, check.NoResponseFailure("L7")) : (page, null);
        }
    }

    /// <summary>The error in the response's first line; null if there is none.</summary>
    private static CheckResult? CheckStatus(ReadOnlySpan<byte> input)
    {
        var first = Encoding.ASCII.GetString(input[..Math.Min(input.Length, StatusLength)]);
        if (first.Length < StatusLength || !first.StartsWith("HTTP/1.", StringComparison.Ordinal))
            return CheckResult.Fail("L7STS", first);
        return first[9..] switch
        {
            "200" => null,
            "301" or "302" or "307" or "308" => s_redirectToTls,
            _ => CheckResult.Fail("L7STS", first),
        };
    }
}
