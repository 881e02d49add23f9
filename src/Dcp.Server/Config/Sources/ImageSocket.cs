using System.Runtime.InteropServices;

namespace Dcp.Server.Config;

/// <summary>Places the Unix socket in a read-only container with a tmpfs for one of its usual directories.</summary>
internal static partial class ImageSocket
{
    private const int WriteAccess = 2;

    internal static IReadOnlyList<string> Directories { get; } = ["/run/dcp", "/tmp"];

    internal static PoolerSettings WithUsableDirectory(PoolerSettings settings, EnvironmentVariables? variables)
    {
        var configured = settings.UnixSocketDir;
        if (variables is not { IsInContainer: true, RootDirectory: var root } || !Directories.Contains(configured))
            return settings;

        // A command in another container may have a read-only mount of the running dcp's directory.
        if (IsWritable(configured) || Path.Exists(root + Target.GetSocketPath(configured, settings.ListenPort)))
            return settings;
        return settings with { UnixSocketDir = Directories.FirstOrDefault(IsWritable, configured) };

        bool IsWritable(string directory) => Access(root + directory, WriteAccess) == 0;
    }

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Access(string path, int mode);
}
