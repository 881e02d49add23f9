using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Agents;

/// <summary>Writes the scripts with which Pacemaker finds the agents. They call this program.</summary>
internal static class AgentScripts
{
    internal const UnixFileMode ExecutableMode =
        UnixFileMode.UserRead
        | UnixFileMode.UserWrite
        | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherExecute;

    // While the program is being replaced, it may be missing or incomplete. Pacemaker would see a failed monitor, then
    // a failed stop, and have the host fenced. So actions that do not need the program work without it.
    private const string ExitCodeHandling = """
        code=$?
        case $code in
        [0-57-9]) exit $code ;; # to Pacemaker, 6 means 'stop it on all hosts'
        esac
        """;

    private const string PoolerFallback = """
        name=${HA_RSCTMP:-/run/resource-agents}/dcp-${OCF_RESOURCE_INSTANCE%%:*}
        pid=$(cat "$name.pid" 2>/dev/null) && grep -qz '^supervise$' "/proc/$pid/cmdline" 2>/dev/null || pid=
        case $1 in
        monitor | status) [ -n "$pid" ] || exit 7 ;;
        stop) [ -z "$pid" ] || kill -9 "-$pid" && rm -f "$name".* ;;
        *) exit 5 ;;
        esac
        """;

    private const string VipFallback = """
        found=$(ip -o address show to "$OCF_RESKEY_ip" | cut -d ' ' -f 2)
        case $1 in
        monitor | status) [ -n "$found" ] || exit 7 ;;
        stop)
            for device in $found; do
                echo 1 >"/proc/sys/net/ipv4/conf/$device/promote_secondaries"
                ip address flush dev "$device" to "$OCF_RESKEY_ip" || exit 1
            done ;;
        *) exit 5 ;;
        esac
        """;

    internal static string CreateScript(string agentName) =>
        $"{SelfCommand.CreateCallScript("ocf", agentName)}{ExitCodeHandling}\n{(agentName == AgentProgram.PoolerAgentName ? PoolerFallback : VipFallback)}\n";

    /// <param name="directory">The directory resource.d, usually <c>/usr/lib/ocf/resource.d</c>.</param>
    internal static void Write(string directory)
    {
        Directory.CreateDirectory($"{directory}/{ResourceNames.Provider}");
        foreach (var agentName in new[] { AgentProgram.PoolerAgentName, AgentProgram.VipAgentName })
        {
            var path = $"{directory}/{ResourceNames.Provider}/{agentName}";
            File.WriteAllText(path, CreateScript(agentName));
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, ExecutableMode);
        }
    }
}
