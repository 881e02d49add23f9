using System.Globalization;
using System.Text;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// SBD without a shared disk: a host that has lost the others, or its Pacemaker, stops resetting its watchdog, which
/// then resets the host. Corosync starts SBD, so this cannot be added to a running cluster.
/// <para>
/// SBD's settings are in a file of the distribution, which Pacemaker reads too. dcp adds its own lines at the end,
/// where they take precedence, and removes them when the host leaves.
/// </para>
/// </summary>
internal static class Watchdog
{
    private const string DevicePath = "/dev/watchdog";
    private const string SbdPath = "/usr/sbin/sbd";
    private const string BeginMarker = "# Begin of what 'dcp cluster join' has added.\n";
    private const string EndMarker = "# End of what 'dcp cluster join' has added.\n";

    private const string TimeoutPrefix = "SBD_WATCHDOG_TIMEOUT=";

    /// <summary>With Pacemaker stopped, a node survives the loss of quorum.</summary>
    internal const string DissolveHint =
        "run 'systemctl stop pacemaker' on all nodes, then 'dcp cluster leave' on each";

    private static readonly string[] s_settingsPaths = ["/etc/sysconfig/sbd", "/etc/default/sbd"];

    /// <summary>Debian's path, if the package has not created another one.</summary>
    private static string SettingsPath => s_settingsPaths.FirstOrDefault(File.Exists) ?? s_settingsPaths[^1];

    internal static Task<bool> IsRunningAsync() => ExternalTool.SucceedsAsync(["pidof", "sbd"]);

    /// <param name="isClusterRunning">The cluster is running on this host.</param>
    /// <exception cref="ClusterInputException">This host cannot have the watchdog that the bundle needs.</exception>
    internal static async Task CheckAsync(ClusterBundle bundle, bool isClusterRunning)
    {
        if (bundle.WatchdogSeconds is not { } timeoutSeconds)
            return;
        if (!File.Exists(SbdPath))
            throw new ClusterInputException($"fence = watchdog requires {SbdPath} (package sbd)");
        if (!File.Exists(DevicePath))
            throw new ClusterInputException(
                $"fence = watchdog requires {DevicePath}; load the driver for the hardware watchdog, or run "
                    + "'modprobe softdog' if there is none"
            );
        if (!isClusterRunning)
            return;
        if (!await IsRunningAsync())
            throw new ClusterInputException(
                "fence = watchdog cannot be enabled in a running cluster; run 'dcp cluster leave' on all "
                    + "nodes, then 'dcp cluster join'"
            );
        if (FindTimeoutConflict(ReadSettings(), timeoutSeconds) is { } conflict)
            throw new ClusterInputException(conflict);
    }

    /// <summary>
    /// A running SBD keeps its timeout. With a shorter one in Pacemaker, the others would not wait for a node's reset,
    /// or Pacemaker exits on all nodes. With a longer one, SBD would reset a node that may still pause or wait.
    /// </summary>
    internal static string? FindTimeoutConflict(string settings, int wantedSeconds)
    {
        var line = settings.Split('\n').LastOrDefault(line => line.StartsWith(TimeoutPrefix, StringComparison.Ordinal));
        if (!int.TryParse(line?[TimeoutPrefix.Length..], CultureInfo.InvariantCulture, out var seconds))
            return null;
        return wantedSeconds != seconds
            ? $"token, hosts or qnetd would change the watchdog's timeout from {seconds} s to {wantedSeconds} s, which "
                + $"can reset running nodes; {DissolveHint}, and create the cluster again"
            : null;
    }

    private static string ReadSettings() => File.Exists(SettingsPath) ? File.ReadAllText(SettingsPath) : "";

    internal static async Task WriteAsync(ClusterFiles files, ClusterBundle bundle, UnixFileMode mode)
    {
        if (bundle.WatchdogSeconds is { } timeoutSeconds)
            files.Write(SettingsPath, Encoding.UTF8.GetBytes(WithSettings(ReadSettings(), timeoutSeconds)), mode);
        else if (IsManaged)
        {
            if (WithoutSettings(File.ReadAllText(SettingsPath)) is { Length: > 0 } otherLines)
                files.Write(SettingsPath, Encoding.UTF8.GetBytes(otherLines), mode);
            else
                files.Remove(SettingsPath);
            await ClusterDaemons.DisableWatchdogAsync();
        }
    }

    /// <summary>Removes the settings after a leave.</summary>
    internal static void RemoveSettings()
    {
        if (!IsManaged)
            return;
        if (WithoutSettings(File.ReadAllText(SettingsPath)) is { Length: > 0 } otherLines)
            ClusterFiles.WriteAtomically(
                SettingsPath,
                Encoding.UTF8.GetBytes(otherLines),
                ClusterFiles.GetMode(SettingsPath)
            );
        else
            File.Delete(SettingsPath);
    }

    /// <summary>
    /// Returns the file's text with dcp's settings appended. SBD and Pacemaker must have the same value of
    /// SBD_SYNC_RESOURCE_STARTUP. If only SBD assumes it, a normal stop of Pacemaker looks like a crash, and the host
    /// is reset.
    /// </summary>
    internal static string WithSettings(string oldText, int timeoutSeconds)
    {
        var otherLines = WithoutSettings(oldText);
        StringBuilder text = new(otherLines);
        if (otherLines.Length > 0 && !otherLines.EndsWith('\n'))
            text.Append('\n');
        text.Append(BeginMarker).Append("SBD_PACEMAKER=yes\nSBD_STARTMODE=always\nSBD_DELAY_START=no\n");
        text.Append("SBD_SYNC_RESOURCE_STARTUP=yes\n");
        // Clear a configured shared disk, so that SBD uses only the watchdog.
        if (otherLines.Split('\n').Any(line => line.StartsWith("SBD_DEVICE=", StringComparison.Ordinal)))
            text.Append("SBD_DEVICE=\n");
        return text.Append(
                CultureInfo.InvariantCulture,
                $"SBD_WATCHDOG_DEV={DevicePath}\n{TimeoutPrefix}{timeoutSeconds}\n"
            )
            .Append(EndMarker)
            .ToString();
    }

    /// <summary>The lines of the distribution and the administrator.</summary>
    internal static string WithoutSettings(string text)
    {
        var begin = text.IndexOf(BeginMarker, StringComparison.Ordinal);
        if (begin < 0)
            return text;
        var end = text.IndexOf(EndMarker, begin, StringComparison.Ordinal);
        return text[..begin] + (end < 0 ? "" : text[(end + EndMarker.Length)..]);
    }

    /// <summary>
    /// True if 'dcp cluster join' has set up the watchdog here. An administrator's setup is left alone.
    /// </summary>
    internal static bool IsManaged => ReadSettings() is var text && WithoutSettings(text).Length < text.Length;
}
