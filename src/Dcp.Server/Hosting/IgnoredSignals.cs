using System.Runtime.InteropServices;

namespace Dcp.Server.Hosting;

/// <summary>
/// Restores ignored signals. A shell without job control starts background processes (<c>dcp serve FILE &amp;</c> in a
/// script) with SIGINT and SIGQUIT ignored, and nohup does the same with SIGHUP. .NET leaves signals ignored that were
/// so at the start. PgBouncer handles them in any case.
/// </summary>
internal static unsafe partial class IgnoredSignals
{
    /// <summary>The Linux numbers of HUP, INT, QUIT, USR1, USR2 and TERM.</summary>
    private static ReadOnlySpan<int> SignalNumbers => [1, 2, 3, 10, 12, 15];

    private const nint DefaultHandler = 0;
    private const nint IgnoreHandler = 1;

    /// <summary>Larger than <c>struct sigaction</c> in any C library. It begins with the handler.</summary>
    private const int SigActionLength = 32;

    /// <summary>
    /// Restores the default handling. Call this before any use of signals or the console, because .NET checks only
    /// once.
    /// </summary>
    internal static void Restore()
    {
        var action = stackalloc nint[SigActionLength];
        foreach (var signal in SignalNumbers)
        {
            if (SigAction(signal, null, action) == 0 && *action == IgnoreHandler)
                _ = SetHandler(signal, DefaultHandler);
        }
    }

    /// <summary>Ends the process by a signal that it has handled so far.</summary>
    internal static void RaiseWithDefaultHandling(int signal)
    {
        _ = SetHandler(signal, DefaultHandler);
        _ = Raise(signal);
    }

    [LibraryImport("libc", EntryPoint = "raise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Raise(int signal);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SigAction(int signal, nint* newAction, nint* oldAction);

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetHandler(int signal, nint handler);
}
