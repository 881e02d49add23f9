namespace Dcp.Net;

/// <summary>Process 1. It adopts orphans, and its exit kills all other processes of its container.</summary>
public static class InitProcess
{
    /// <summary>The programs behind <c>--init</c> and their like, which exit with the child that they start.</summary>
    private static readonly string[] s_minimalInits =
    [
        "docker-init",
        "podman-init",
        "catatonit",
        "dumb-init",
        "tini",
        "tini-static",
    ];

    internal static bool IsCurrent => Environment.ProcessId == 1;

    /// <summary>False for a daemon that it has only adopted, and for a script, which may outlive its child.</summary>
    public static bool ExitsWithCurrentProcess() =>
        IsCurrent
        || (
            s_minimalInits.Contains(KernelFile.Read("/proc/1/comm"))
            && ChildProcesses.GetChildren(1).FirstOrDefault() == Environment.ProcessId
        );
}
