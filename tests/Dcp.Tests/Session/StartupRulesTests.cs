using Dcp.Server.Config;
using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class StartupRulesTests
{
    [Theory]
    [InlineData("options", "default_transaction_read_only", true)]
    [InlineData("options", "search_path", true)]
    [InlineData("options", "intervalstyle", true)]
    [InlineData("options", "TimeZone", true)]
    [InlineData("options", "work_mem", false)]
    [InlineData("options, search_path", "search_path", false)]
    public void Ignoring_options_drops_only_unknown_and_listed_parameters(
        string ignoredNames,
        string name,
        bool isAccepted
    )
    {
        StartupRules rules = new(new NameList(ignoredNames), NameList.Empty);

        Assert.Equal((isAccepted, null), (rules.Accepts(name, inOptions: true, out var problem), problem));
    }

    [Theory]
    [InlineData(VirtualCluster.OptionName, true)]
    [InlineData("role", false)]
    public void Accepting_the_cluster_option_admits_no_other_option(string name, bool isAccepted)
    {
        StartupRules rules = new(NameList.Empty, NameList.Empty)
        {
            AcceptsUnknown = false,
            AcceptsClusterOption = true,
        };

        Assert.Equal(isAccepted, rules.Accepts(name, inOptions: true, out _));
    }
}
