using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Packaging;

/// <summary>Runs a script of this directory in namespaces of its own: see <c>sandbox.py</c>.</summary>
internal static class Sandbox
{
    /// <summary>The lines that the script has printed. It fails the test if one of its own checks fails.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(string script, params string[] arguments)
    {
        Assert.SkipWhen(Environment.UserName != "root", "namespaces need root");
        var path = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Packaging", script);
        var result = await Tool.RunAsync(
            "unshare",
            [
                "--mount",
                "--net",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                "/usr/bin/python3",
                "-B",
                path,
                .. arguments,
            ],
            TimeSpan.FromMinutes(10),
            environment: new Dictionary<string, string>
            {
                ["DCP"] = await DcpBinary.GetPathAsync(),
                ["POSTGRES"] = PostgresPrograms.FindDirectory(),
            }
        );
        Assert.True(result.ExitCode == 0, $"{result.Output}\n{result.Error}");
        return [.. result.Lines];
    }
}
