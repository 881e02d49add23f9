using System.Runtime.InteropServices;

namespace Dcp.Cluster.Processes;

/// <summary>
/// Sends signals with the system call. Starting <c>kill</c> takes long on a busy host, and the one in procps 4.0.2
/// (Debian 12) does not signal a group with <c>-s KILL -- -GROUP</c>, but reports success.
/// </summary>
internal static partial class ProcessSignal
{
    internal const int Kill = 9;
    internal const int Stop = 19;
    internal const int Continue = 18;

    /// <summary>
    /// Sends a signal to a process, or to a group if the number is negative. No error if it has already ended.
    /// </summary>
    internal static void Send(int pid, int signal) => _ = SendSignal(pid, signal);

    [LibraryImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SendSignal(int pid, int signal);
}
