using Dcp.Cluster.Provisioning;

namespace Dcp.Tests.Cluster;

/// <summary>SBD's settings file, which dcp shares with the distribution and the administrator.</summary>
public sealed class WatchdogTests
{
    /// <summary>Parts of Debian's file, with a change of the administrator's.</summary>
    private const string DistributionFile = """
        # Whether to enable the pacemaker integration.
        #
        SBD_PACEMAKER=yes
        SBD_WATCHDOG_TIMEOUT=30
        SBD_TIMEOUT_ACTION=flush,crashdump
        SBD_OPTS=

        """;

    /// <summary>Parses settings as systemd and a shell do: the last assignment wins.</summary>
    private static Dictionary<string, string> ParseSettings(string text)
    {
        Dictionary<string, string> settings = [];
        foreach (var line in text.Split('\n').Where(line => line.Contains('=') && line[0] != '#'))
            settings[line[..line.IndexOf('=', StringComparison.Ordinal)]] = line[(line.IndexOf('=') + 1)..];
        return settings;
    }

    [Theory]
    [InlineData("")]
    [InlineData(DistributionFile)]
    [InlineData(DistributionFile + "SBD_DEVICE=/dev/sda1")]
    public void Dcp_overrides_its_own_SBD_settings_and_keeps_the_others(string originalText)
    {
        var settings = ParseSettings(Watchdog.WithSettings(originalText, 7));

        Assert.Equal("yes", settings["SBD_SYNC_RESOURCE_STARTUP"]);
        Assert.Equal("7", settings["SBD_WATCHDOG_TIMEOUT"]);
        Assert.Equal("", settings.GetValueOrDefault("SBD_DEVICE", ""));
        Assert.Equal(
            originalText.StartsWith(DistributionFile, StringComparison.Ordinal) ? "flush,crashdump" : null,
            settings.GetValueOrDefault("SBD_TIMEOUT_ACTION")
        );
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(15, false)]
    [InlineData(30, true)]
    public void A_running_cluster_keeps_its_timeout(int seconds, bool isRefused)
    {
        var settings = Watchdog.WithSettings(DistributionFile, 15);

        Assert.Equal(isRefused, Watchdog.FindTimeoutConflict(settings, seconds) is not null);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(DistributionFile, DistributionFile)]
    public void Leaving_removes_only_dcp_s_SBD_settings(string originalText, string expectedText)
    {
        var textAfterTwoJoins = Watchdog.WithSettings(Watchdog.WithSettings(originalText, 7), 8);

        Assert.Equal(expectedText, Watchdog.WithoutSettings(textAfterTwoJoins));
        Assert.Equal(expectedText + "SBD_OPTS=-v\n", Watchdog.WithoutSettings(textAfterTwoJoins + "SBD_OPTS=-v\n"));
    }
}
