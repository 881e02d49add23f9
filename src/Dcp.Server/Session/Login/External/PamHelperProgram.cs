using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Dcp.Net;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Server.Session;

/// <summary>
/// The program of a <see cref="PamHelper"/>: reads requests from standard input, and writes verdicts to standard
/// output. Modules run only on the main thread, because some leave destructors behind that crash a thread's exit.
/// </summary>
internal static partial class PamHelperProgram
{
    /// <summary>The only argument of a helper.</summary>
    internal const string Argument = "--pam-helper";

    private const int StandardInput = 0;
    private const int StandardOutput = 1;
    private const int StandardError = 2;

    private const nint IgnoreHandler = 1;

    /// <summary>HUP, USR1 and USR2. A signal to the service reaches the helpers too.</summary>
    private static ReadOnlySpan<int> PoolerSignals => [1, 10, 12];

    /// <summary>Never returns. The process exits when the pooler does.</summary>
    internal static void Run()
    {
        foreach (var signal in PoolerSignals)
            _ = SetHandler(signal, IgnoreHandler);
        ChildProcesses.BeginGroup();
        CloseInheritedDescriptors();
        using var input = MoveAside(StandardInput, FileAccess.Read);
        using var output = MoveAside(StandardOutput, FileAccess.Write);
        using BlockingCollection<PamRequest> requests = [];
        new Thread(() => ReadRequests(input, requests)).Start();
        foreach (var request in requests.GetConsumingEnumerable())
        {
            var reply = Encoding.UTF8.GetBytes(request.FormatReply(Pam.Check(request)));
            if (NativeFile.Write(output, reply, reply.Length) != reply.Length)
                Exit(0);
        }
    }

    /// <summary>Keeps reading while a module waits, so that it notices the pooler's end even then.</summary>
    private static void ReadRequests(SafeFileHandle input, BlockingCollection<PamRequest> requests)
    {
        using BinaryReader reader = new(new FileStream(input, FileAccess.Read));
        try
        {
            while (true)
                requests.Add(PamRequest.Read(reader));
        }
        catch (IOException)
        {
            Exit(0);
        }
    }

    /// <summary>
    /// The pooler opens everything with close-on-exec. But listening sockets from systemd or a supervisor lack that
    /// flag, and a helper must not keep a port open.
    /// </summary>
    private static void CloseInheritedDescriptors()
    {
        const int getFlags = 1;
        foreach (var path in Directory.GetFileSystemEntries("/proc/self/fd"))
        {
            var descriptor = int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
            if (descriptor > StandardError && NativeFile.Fcntl(descriptor, getFlags, 0) == 0)
                DescriptorChannel.Close(descriptor);
        }
    }

    /// <summary>Puts /dev/null in the place of a pipe, which modules and their programs must not use.</summary>
    private static SafeFileHandle MoveAside(int descriptor, FileAccess access)
    {
        SafeFileHandle pipe = new(DescriptorChannel.Duplicate(descriptor), ownsHandle: true);
        using var nothing = File.OpenHandle("/dev/null", FileMode.Open, access, FileShare.ReadWrite);
        _ = Dup2((int)nothing.DangerousGetHandle(), descriptor);
        return pipe;
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "dup2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Dup2(int source, int target);

    /// <summary>Exits without the modules' exit handlers, which could hang.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void Exit(int status);
}
