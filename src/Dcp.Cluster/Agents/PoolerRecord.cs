using System.Globalization;

namespace Dcp.Cluster.Agents;

/// <summary>
/// The agents' notes about the dcp that they have started, in a directory that is empty after a boot. The configuration
/// on disk may have changed since, or be broken, but this record is sufficient to stop the running dcp and to use its
/// console. If a stop failed because of a broken configuration, the host would be fenced.
/// </summary>
internal sealed class PoolerRecord(string stateDirectory, string resourceName)
{
    private const string UnresponsiveExtension = "silent";
    private const string SocketExtension = "socket";
    private const string ReachabilityExtension = "database";
    private const string ReportExtension = "report";
    private const string ProblemsExtension = "problems";
    private const string PortExtension = "port";
    private const string IncompleteExtension = "incomplete";
    private const string LinksExtension = "links";
    private const string FlapsExtension = "flaps";
    private const string RestartExtension = "restart";
    private const string RepairsExtension = "repairs";

    /// <param name="context">A clone has one instance per host, so its number is left out.</param>
    internal static PoolerRecord From(AgentContext context) =>
        new(context.StateDirectory, context.InstanceName.Split(':')[0]);

    /// <summary>The process id of the supervisor, which is also that of its group.</summary>
    internal int? SupervisorPid =>
        int.TryParse(ReadValue("pid"), NumberStyles.None, CultureInfo.InvariantCulture, out var pid) ? pid : null;

    /// <summary>The path of dcp's console socket; null if unknown.</summary>
    internal string? SocketPath => ReadValue(SocketExtension);

    /// <summary>The last monitor got no answer, so a graceful shutdown is pointless.</summary>
    internal bool IsUnresponsive
    {
        get => File.Exists(GetPath(UnresponsiveExtension));
        set => WriteFlag(UnresponsiveExtension, value);
    }

    /// <summary>The reachability of the databases at the last check: 1 or 0; null before the first.</summary>
    internal string? DatabaseReachability
    {
        get => ReadValue(ReachabilityExtension);
        set => WriteValue(ReachabilityExtension, value!);
    }

    /// <summary>The links that have a node attribute. Like those, the list outlasts a stop of dcp.</summary>
    internal IReadOnlyList<string> Links
    {
        get => ReadValue(LinksExtension)?.Split(' ') ?? [];
        set => WriteValue(LinksExtension, string.Join(' ', value));
    }

    /// <summary>
    /// The state of the <see cref="FlapLimiter"/>, with a line for each attribute that has had a fault.
    /// </summary>
    internal IReadOnlyList<string> Flaps
    {
        get => ReadValue(FlapsExtension)?.Split('\n') ?? [];
        set => WriteValue(FlapsExtension, string.Join('\n', value));
    }

    /// <summary>In a VIP's record: the timestamps of the recent repairs of its address.</summary>
    internal IReadOnlyList<long> Repairs
    {
        get =>
            [
                .. (ReadValue(RepairsExtension)?.Split(' ') ?? []).Select(text =>
                    long.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : 0
                ),
            ];
        set => WriteValue(RepairsExtension, string.Join(' ', value));
    }

    internal string RepairsPath => GetPath(RepairsExtension);

    /// <summary>The last reported attributes.</summary>
    internal string? LastReport
    {
        get => ReadValue(ReportExtension);
        set => WriteValue(ReportExtension, value!);
    }

    /// <summary>The last reported problems, without their texts.</summary>
    internal string? LastProblems
    {
        get => ReadValue(ProblemsExtension);
        set => WriteValue(ProblemsExtension, value!);
    }

    /// <summary>The time since <see cref="LastReport"/> was set. The clock may have been set back since.</summary>
    internal TimeSpan GetReportAge(TimeProvider clock) => GetAge(ReportExtension, clock);

    internal void MarkOnlineRestart() => WriteFlag(RestartExtension, true);

    /// <summary>The time since <see cref="MarkOnlineRestart"/>; centuries if there was none.</summary>
    internal TimeSpan GetOnlineRestartAge(TimeProvider clock) => GetAge(RestartExtension, clock);

    /// <summary>
    /// Files that clients need were missing at the last check, such as the list of users. dcp may have been restarted
    /// since, and have no users.
    /// </summary>
    internal bool HasMissingFiles
    {
        get => File.Exists(GetPath(IncompleteExtension));
        set => WriteFlag(IncompleteExtension, value);
    }

    /// <summary>
    /// The port of the running dcp for clients of floating addresses; 0 if it only listens on a Unix socket.
    /// </summary>
    internal int Port
    {
        get =>
            int.TryParse(ReadValue(PortExtension), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                ? port
                : 0;
        set => WriteValue(PortExtension, value.ToString(CultureInfo.InvariantCulture));
    }

    internal void Write(int pid, string socketPath)
    {
        WriteValue(SocketExtension, socketPath);
        WriteValue("pid", pid.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Removes the record, because dcp is not running any more.</summary>
    internal void Delete()
    {
        foreach (
            var extension in new[]
            {
                "pid",
                SocketExtension,
                ReachabilityExtension,
                UnresponsiveExtension,
                ReportExtension,
                ProblemsExtension,
                PortExtension,
                IncompleteExtension,
                FlapsExtension,
                RestartExtension,
            }
        )
            WriteFlag(extension, false);
    }

    /// <summary>The console socket of the dcp that was started here; null if there is none.</summary>
    internal static string? FindSocketPath(string stateDirectory) =>
        FindFiles(stateDirectory, SocketExtension).Select(ReadFile).FirstOrDefault(text => text is not null);

    /// <summary>The last monitor of a dcp on this host got no answer.</summary>
    internal static bool IsAnyUnresponsive(string stateDirectory) =>
        FindFiles(stateDirectory, UnresponsiveExtension).Length > 0;

    /// <summary>At the last check, this host could not reach a database.</summary>
    internal static bool HasAnyLostDatabase(string stateDirectory) =>
        FindFiles(stateDirectory, ReachabilityExtension).Any(file => ReadFile(file) == "0");

    private static string[] FindFiles(string stateDirectory, string extension) =>
        Directory.Exists(stateDirectory) ? Directory.GetFiles(stateDirectory, $"dcp-*.{extension}") : [];

    private TimeSpan GetAge(string extension, TimeProvider clock) =>
        (clock.GetUtcNow() - File.GetLastWriteTimeUtc(GetPath(extension))).Duration();

    private string? ReadValue(string extension) => ReadFile(GetPath(extension));

    /// <summary>Null without content. Another agent may remove the file at any time.</summary>
    private static string? ReadFile(string path)
    {
        try
        {
            return File.Exists(path) && File.ReadAllText(path) is { Length: > 0 } text ? text : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>
    /// Writes a value, if possible. A full disk only affects the record, not the running dcp. Without a record, the
    /// agent finds dcp in the list of processes.
    /// </summary>
    private void WriteValue(string extension, string text)
    {
        try
        {
            Directory.CreateDirectory(stateDirectory);
            File.WriteAllText(GetPath(extension), text);
        }
        catch (IOException)
        {
            // The file is empty or missing, and both count as no value.
        }
    }

    private void WriteFlag(string extension, bool isSet)
    {
        if (isSet)
            WriteValue(extension, "");
        else if (File.Exists(GetPath(extension)))
            File.Delete(GetPath(extension));
    }

    private string GetPath(string extension) => Path.Combine(stateDirectory, $"dcp-{resourceName}.{extension}");
}
