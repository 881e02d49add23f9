using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dcp.Cluster;

namespace Dcp.Lab;

/// <summary>A lab's files: one tmpfs under /run, which <c>down</c> removes.</summary>
internal sealed partial class LabDirectory
{
    /// <summary>
    /// Set for every process of a lab, so that the processes can be found even if the lab's files are gone.
    /// </summary>
    internal const string MarkerVariable = "DCP_LAB";

    private const string ParentDirectory = "/run/dcp-lab";
    private const int MntDetach = 2;

    private static readonly string[] s_logFiles =
    [
        "boot.log",
        "postgres.log",
        "log/corosync.out",
        "log/pacemakerd.out",
        "log/dcp.log",
    ];

    /// <exception cref="ClusterInputException">The name is not suitable for a directory.</exception>
    internal LabDirectory(string name)
    {
        if (!ValidNamePattern().IsMatch(name))
            throw new ClusterInputException(
                $"a lab name must be 1 to 20 lowercase letters, digits or hyphens, not '{name}'"
            );
        Name = name;
    }

    internal string Name { get; }

    internal string Root => $"{ParentDirectory}/{Name}";

    internal string ScriptsDirectory => $"{Root}/scripts";

    internal string LayersDirectory => $"{Root}/layers";

    internal string HostsDirectory => $"{Root}/hosts";

    /// <summary>While this file exists, the lab refuses to fence hosts.</summary>
    internal string RefuseFencingFile => $"{Root}/refuse-fencing";

    /// <summary>While this file exists, fencing takes <see cref="LabBmc.SlowFencingTime"/>.</summary>
    internal string SlowFencingFile => $"{Root}/slow-fencing";

    /// <summary>While this file exists, a node that is powered on stays off the network.</summary>
    internal string DelayBootFile => $"{Root}/delay-boot";

    /// <summary>While this file exists, the first name server does not respond to this address.</summary>
    internal string GetSilentDnsFile(IPAddress client) => $"{Root}/silent-dns-{client}";

    /// <summary>The log of fencing actions, one per line: timestamp, host and outcome.</summary>
    internal string FenceLog => $"{Root}/fence.log";

    /// <summary>
    /// The bundle, as <c>init</c> writes it for a real cluster. A host that has left can use it to rejoin.
    /// </summary>
    internal string BundleFile => $"{Root}/cluster.tar";

    internal bool Exists => Directory.Exists(Root);

    internal string HostDirectory(string host) => $"{HostsDirectory}/{host}";

    /// <summary>
    /// The hosts' overlays write to this directory. It needs its own file system, because a container's /run is on an
    /// overlay, which Linux does not accept as the upper layer of another.
    /// </summary>
    internal void Create()
    {
        Directory.CreateDirectory(Root);
        if (Mount("tmpfs", Root, "tmpfs", 0, "mode=755") != 0)
            throw new ClusterException($"cannot mount a tmpfs on {Root}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    internal void Delete()
    {
        // A half-built lab has no mount. After any other error, the deletion fails too.
        _ = Unmount(Root, MntDetach);
        Directory.Delete(Root, recursive: true);
    }

    /// <summary>The last lines of a host's logs, to append to an error message.</summary>
    internal string ReadLogTails(string host) =>
        string.Concat(
            from name in s_logFiles
            let path = Path.Combine(HostDirectory(host), name)
            where File.Exists(path)
            from line in File.ReadLines(path).TakeLast(3)
            select $"\n  {host}/{name}: {line}"
        );

    internal void WriteInfo(LabInfo info) =>
        File.WriteAllText($"{Root}/lab.json", JsonSerializer.Serialize(info, LabInfoJson.Default.LabInfo));

    /// <exception cref="ClusterInputException">There is no such lab.</exception>
    internal LabInfo ReadInfo()
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText($"{Root}/lab.json"), LabInfoJson.Default.LabInfo)!;
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            throw new ClusterInputException($"there is no lab '{Name}'; create it with 'dcp lab up'", e);
        }
    }

    [GeneratedRegex("^[a-z0-9][a-z0-9-]{0,19}$")]
    private static partial Regex ValidNamePattern();

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string type, nuint flags, string options);

    [LibraryImport("libc", EntryPoint = "umount2", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);
}
