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

    private const string FileOfVersion010 = """
        # Written by 'dcp cluster join'.
        SBD_PACEMAKER=yes
        SBD_STARTMODE=always
        SBD_DELAY_START=no
        SBD_WATCHDOG_DEV=/dev/watchdog
        SBD_WATCHDOG_TIMEOUT=5

        """;

    /// <summary>Parses settings as systemd and a shell do: the last assignment wins.</summary>
    private static Dictionary<string, string> Read(string text)
    {
        Dictionary<string, string> settings = [];
        foreach (var line in text.Split('\n').Where(line => line.Contains('=') && line[0] != '#'))
            settings[line[..line.IndexOf('=', StringComparison.Ordinal)]] = line[(line.IndexOf('=') + 1)..];
        return settings;
    }

    [Theory]
    [InlineData("")]
    [InlineData(DistributionFile)]
    [InlineData(FileOfVersion010)]
    [InlineData(DistributionFile + "SBD_DEVICE=/dev/sda1")]
    public void Dcps_settings_win_and_the_others_stay(string before)
    {
        var settings = Read(Watchdog.WithSettings(before, 7));

        Assert.Equal("yes", settings["SBD_SYNC_RESOURCE_STARTUP"]);
        Assert.Equal("7", settings["SBD_WATCHDOG_TIMEOUT"]);
        Assert.Equal("", settings.GetValueOrDefault("SBD_DEVICE", ""));
        Assert.Equal(
            before.StartsWith(DistributionFile, StringComparison.Ordinal) ? "flush,crashdump" : null,
            settings.GetValueOrDefault("SBD_TIMEOUT_ACTION")
        );
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(DistributionFile, DistributionFile)]
    [InlineData(FileOfVersion010, "")]
    public void A_host_that_leaves_has_its_file_as_it_was(string before, string after)
    {
        var twice = Watchdog.WithSettings(Watchdog.WithSettings(before, 7), 8);

        Assert.Equal(after, Watchdog.WithoutSettings(twice));
        Assert.Equal(after + "SBD_OPTS=-v\n", Watchdog.WithoutSettings(twice + "SBD_OPTS=-v\n"));
    }
}
