using System.Globalization;

namespace Dcp.Cluster.Agents;

/// <summary>
/// The agents' notes about the dcp that they have started, in a directory that is empty after a boot. The configuration
/// on disk may have changed since, or be broken, but this record is sufficient to stop the running dcp and to use its
/// console. If a stop failed because of a broken configuration, the host would be fenced.
/// </summary>
internal sealed class PoolerRecord(string stateDirectory, string name)
{
    private const string Unresponsive = "silent";
    private const string ConsoleSocket = "socket";
    private const string Database = "database";
    private const string Report = "report";
    private const string ServedPort = "port";
    private const string Incomplete = "incomplete";

    /// <param name="context">A clone has one instance per host, so its number is left out.</param>
    internal static PoolerRecord From(AgentContext context) =>
        new(context.StateDirectory, context.Instance.Split(':')[0]);

    /// <summary>The process id of the supervisor, which is also that of its group.</summary>
    internal int? ProcessId =>
        int.TryParse(Read("pid"), NumberStyles.None, CultureInfo.InvariantCulture, out var pid) ? pid : null;

    /// <summary>The socket of its console; null if unknown.</summary>
    internal string? Socket => Read(ConsoleSocket);

    /// <summary>The last monitor got no answer, so a polite request to end is useless.</summary>
    internal bool IsUnresponsive
    {
        get => File.Exists(GetPath(Unresponsive));
        set => WriteFlag(Unresponsive, value);
    }

    /// <summary>The last report about the database: 1 or 0, or null if there was none.</summary>
    internal string? DatabaseState
    {
        get => Read(Database);
        set => WriteValue(Database, value!);
    }

    /// <summary>The other reports about this host.</summary>
    internal string? LastReport
    {
        get => Read(Report);
        set => WriteValue(Report, value!);
    }

    /// <summary>The time since <see cref="LastReport"/> was set. The clock may have been set back since.</summary>
    internal TimeSpan ReportAge(TimeProvider clock) =>
        (clock.GetUtcNow() - File.GetLastWriteTimeUtc(GetPath(Report))).Duration();

    /// <summary>
    /// Files that clients need were missing at the last check, such as the list of users. dcp may have been restarted
    /// since, and have no users.
    /// </summary>
    internal bool IsIncomplete
    {
        get => File.Exists(GetPath(Incomplete));
        set => WriteFlag(Incomplete, value);
    }

    /// <summary>
    /// The port of the running dcp for clients of floating addresses; 0 if it only listens on a Unix socket.
    /// </summary>
    internal int Port
    {
        get =>
            // Earlier versions did not write the port, but the socket's name ends with it.
            int.TryParse(
                Read(ServedPort) ?? Socket?.Split('.')[^1],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var port
            )
                ? port
                : 0;
        set => WriteValue(ServedPort, value.ToString(CultureInfo.InvariantCulture));
    }

    internal void Write(int pid, string socket)
    {
        WriteValue(ConsoleSocket, socket);
        WriteValue("pid", pid.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Removes the record, because dcp is not running any more.</summary>
    internal void Delete()
    {
        foreach (var kind in new[] { "pid", ConsoleSocket, Database, Unresponsive, Report, ServedPort, Incomplete })
            WriteFlag(kind, false);
    }

    /// <summary>The console socket of the dcp that was started here; null if there is none.</summary>
    internal static string? FindSocket(string stateDirectory) =>
        FindFiles(stateDirectory, ConsoleSocket).Select(ReadFile).FirstOrDefault(text => text is not null);

    /// <summary>The last monitor of a dcp on this host got no answer.</summary>
    internal static bool IsAnyUnresponsive(string stateDirectory) => FindFiles(stateDirectory, Unresponsive).Length > 0;

    /// <summary>At the last check, this host could not reach a database.</summary>
    internal static bool HasAnyLostDatabase(string stateDirectory) =>
        FindFiles(stateDirectory, Database).Any(file => ReadFile(file) == "0");

    private static string[] FindFiles(string stateDirectory, string kind) =>
        Directory.Exists(stateDirectory) ? Directory.GetFiles(stateDirectory, $"dcp-*.{kind}") : [];

    private string? Read(string kind) => ReadFile(GetPath(kind));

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
    private void WriteValue(string kind, string text)
    {
        try
        {
            Directory.CreateDirectory(stateDirectory);
            File.WriteAllText(GetPath(kind), text);
        }
        catch (IOException)
        {
            // The file is empty or missing, and both count as no value.
        }
    }

    private void WriteFlag(string kind, bool isSet)
    {
        if (isSet)
            WriteValue(kind, "");
        else if (File.Exists(GetPath(kind)))
            File.Delete(GetPath(kind));
    }

    private string GetPath(string kind) => Path.Combine(stateDirectory, $"dcp-{name}.{kind}");
}
