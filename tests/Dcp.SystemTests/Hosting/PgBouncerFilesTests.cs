using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>The file that the distribution's PgBouncer comes with.</summary>
public sealed class PgBouncerFilesTests
{
    private const string ConfigPath = "/etc/pgbouncer/pgbouncer.ini";

    [Fact]
    public async Task The_packaged_pgbouncer_ini_is_accepted_unchanged()
    {
        Prerequisites.RequirePackages("pgbouncer");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, $"{ConfigPath} is for root's and its own user's eyes");
        var result = await DcpProcess.RunAsync(["check", ConfigPath]);

        Assert.Contains($"{ConfigPath}: 0 errors", result.EnsureSuccess().Output, StringComparison.Ordinal);
    }
}
