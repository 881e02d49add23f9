using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Boots a lab's host on other kinds of machines, which a mount namespace imitates.</summary>
public sealed class LabCheckTests
{
    [Fact]
    public async Task A_host_boots_on_a_container_s_overlay_file_system()
    {
        var result = await RunAsync(
            """
            mkdir lower upper work
            mount -n -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay /run
            "$dcp" lab check
            ls /run/dcp-lab
            """
        );

        Assert.Equal("this machine can run a lab\n", result.EnsureSuccess().Output);
    }

    [Theory]
    [InlineData("check")]
    [InlineData("up --name $lab")]
    public async Task A_host_that_dies_is_reported_with_its_boot_log(string arguments)
    {
        // Linux stacks at most two overlays, so the host cannot add its own.
        var result = await RunAsync(
            $"""
            agents=/usr/lib/ocf/resource.d
            mkdir first second third
            mount -n -t overlay -o lowerdir=first:second overlay $agents
            mount -n -t overlay -o lowerdir=third:$agents overlay $agents
            "$dcp" lab {arguments}
            """
        );

        Assert.Equal(3, result.ExitCode);
        Assert.Matches(@"ha\d did not boot: .*\n +ha\d/boot.log: mount: /usr/lib/ocf/resource.d", result.Error);
    }

    [Fact]
    public async Task An_unprivileged_container_is_told_what_it_needs()
    {
        var result = await RunAsync("setpriv --bounding-set -sys_admin --inh-caps -sys_admin \"$dcp\" lab check");

        Assert.Equal(3, result.ExitCode);
        Assert.Contains("a container needs --privileged", result.Error, StringComparison.Ordinal);
    }

    /// <summary>Runs a script in its own mount namespace, in an empty tmpfs.</summary>
    private static async Task<ToolResult> RunAsync(string script)
    {
        await using var lab = await LabScope.CreateAsync();
        using SharedTempDirectory files = new();
        return await Tool.RunAsync(
            "unshare",
            ["--mount", "sh", "-ec", $"mount -n -t tmpfs tmpfs \"$0\"; cd \"$0\"\n{script}", files.Path],
            environment: new Dictionary<string, string> { ["dcp"] = await DcpBinary.GetPathAsync(), ["lab"] = lab.Name }
        );
    }
}
