using System.Text;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Fetches a node's <c>/_status/vars</c>. A secure node serves only health checks over plain HTTP and redirects other
/// requests to HTTPS on the same port, which dcp then uses. As in the health check, the certificate is not verified (a
/// node may have the console's, ui.crt), because dcp sends no secret and only receives statistics. Reactor thread.
/// </summary>
internal static class StatusVarsRequest
{
    /// <summary>Longest page, in bytes. No node has that many metrics.</summary>
    private const long MaxPageBytes = 64L * 1024 * 1024;

    /// <summary>Length of <c>HTTP/1.1 200</c>.</summary>
    private const int StatusPrefixLength = 12;

    private static readonly CheckResult s_redirectToTls = CheckResult.Fail("L7STS", "redirected");

    /// <summary>The page, or the error.</summary>
    internal static async Task<(StatusVarsReader? Page, CheckResult? Failure)> RunAsync(CheckRequest request)
    {
        var isTls = request.Config.Method.IsTls;
        var result = await FetchAsync(request, isTls);
        return !isTls && ReferenceEquals(result.Failure, s_redirectToTls)
            ? await FetchAsync(request, isTls: true)
            : result;
    }

    private static async Task<(StatusVarsReader? Page, CheckResult? Failure)> FetchAsync(
        CheckRequest request,
        bool isTls
    )
    {
        var (host, failure) = await HttpCheck.SendGetAsync(request, isTls);
        if (host is null)
            return (null, failure);
        using (host)
            return await ReadAsync(host);
    }

    private static async Task<(StatusVarsReader? Page, CheckResult? Failure)> ReadAsync(HostConnection host)
    {
        StatusVarsReader page = new();
        long pageLength = 0;
        for (var isFinalRead = false; ; isFinalRead = !await host.WaitAsync())
        {
            // The first line may arrive in pieces.
            if (pageLength == 0 && host.Connection.Input.Length < StatusPrefixLength && !isFinalRead)
                continue;
            if (
                pageLength == 0
                && !host.Connection.Input.IsEmpty
                && CheckStatus(host.Connection.Input) is { } statusError
            )
                return (null, statusError);
            pageLength += host.Connection.Input.Length;
            page.Feed(host.Connection.Input);
            host.Connection.Consume(host.Connection.Input.Length);
            if (pageLength > MaxPageBytes)
                return (null, CheckResult.Fail("L7RSP", "incomplete HTTP response"));
            if (!isFinalRead)
                continue;
            return host.IsExpired || pageLength == 0 ? (null, host.NoResponseFailure("L7")) : (page, null);
        }
    }

    /// <summary>The error in the response's first line; null if there is none.</summary>
    private static CheckResult? CheckStatus(ReadOnlySpan<byte> input)
    {
        var statusLine = Encoding.ASCII.GetString(input[..Math.Min(input.Length, StatusPrefixLength)]);
        if (statusLine.Length < StatusPrefixLength || !statusLine.StartsWith("HTTP/1.", StringComparison.Ordinal))
            return CheckResult.Fail("L7STS", statusLine);
        return statusLine[9..] switch
        {
            "200" => null,
            "301" or "302" or "307" or "308" => s_redirectToTls,
            _ => CheckResult.Fail("L7STS", statusLine),
        };
    }
}
