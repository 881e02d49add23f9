using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tls;

/// <summary>A short part of <c>bench/tls-sweep</c>, with a driver that large records can hang.</summary>
public sealed class DriverSweepTests
{
    [Fact]
    public async Task Psycopg_with_an_old_libpq_gets_responses_of_every_size_over_TLS()
    {
        Prerequisites.RequirePackages("postgresql", "openssl");
        Prerequisites.RequireDownload("PostgreSQL 14", Path.Combine(DcpBinary.Root, "artifacts/postgres/14"));
        var options = "--drivers psycopg-14 --routes tls-1.2 tls-1.3 openssl moved --every 3 --timeout 60".Split(' ');

        var result = await Tool.RunAsync(
            "/usr/bin/python3",
            [Path.Combine(DcpBinary.Root, "bench/tls-sweep"), await DcpBinary.GetPathAsync(), .. options],
            timeout: TimeSpan.FromMinutes(10)
        );

        Assert.Contains("libpq 1400", result.EnsureSuccess().Output, StringComparison.Ordinal);
    }
}
