using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class ProductTests
{
    [Theory]
    [InlineData("0.1.0", "dcp 0.1.0")]
    [InlineData("0.2.0-rc.1+9ebdd7b4a1", "dcp 0.2.0-rc.1 (9ebdd7b4a1)")]
    public void The_version_names_the_commit_of_a_native_build(string buildVersion, string expected) =>
        Assert.Equal(expected, Product.Describe(buildVersion));
}
