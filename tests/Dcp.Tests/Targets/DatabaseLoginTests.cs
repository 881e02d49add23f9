using Dcp.Server.Targets;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Targets;

public sealed class DatabaseLoginTests
{
    [Theory]
    [InlineData(null, null)]
    [InlineData("--cluster=acme -c role=reader", "--cluster=acme ")]
    [InlineData(@"--role=two\ words -c search_path=a", " -c search_path=a")]
    [InlineData("-crole=reader", "")]
    [InlineData("-c app.role=admin", "-c app.role=admin")]
    public void Monitoring_has_the_entry_s_options_except_the_role(string? options, string? expected)
    {
        DatabaseLogin login = new(ServerCredentials.None("dcp"), "app") { Options = options };

        Assert.Equal(expected, login.ForMonitoring().Options);
    }
}
