using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>As root, <c>dcp check</c> also tries the files under dcp's own account.</summary>
public sealed class AccountCheckTests
{
    [Fact]
    public async Task A_valid_file_passes_with_a_note_on_a_host_without_setpriv()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root checks the files of another account");
        using SharedTempDirectory files = new();
        PoolerConfig config = new();
        config.Settings["user"] = "nobody";
        await config.WriteAsync(files.Path, Ports.Reserve());

        var result = await Tool.RunAsync(
            await DcpBinary.GetPathAsync(),
            ["check", files["pooler.ini"]],
            environment: new Dictionary<string, string> { ["PATH"] = files.Path }
        );

        Assert.Contains("note: setpriv is missing", result.EnsureSuccess().Error, StringComparison.Ordinal);
    }
}
