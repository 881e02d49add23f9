using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The checkout on macOS and Windows.</summary>
public sealed class OtherSystemsTests
{
    [Theory]
    [InlineData("darwin24")]
    [InlineData("msys")]
    public async Task The_script_names_the_way_to_Linux_instead_of_building(string system)
    {
        var result = await Tool.RunAsync(
            Path.Combine(DcpBinary.Root, "dcp"),
            ["--version"],
            environment: new Dictionary<string, string> { ["OSTYPE"] = system }
        );

        Assert.Equal((3, ""), (result.ExitCode, result.Output));
        Assert.Matches("only on Linux.*WSL 2.*dev container", result.Error);
    }
}
