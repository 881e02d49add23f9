using Dcp.Net;

namespace Dcp.Server.Config;

/// <summary>Places the Unix socket in a read-only container with a tmpfs for one of its usual directories.</summary>
internal static class ImageSocket
{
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

        bool IsWritable(string directory) => NativeFile.IsWritable(root + directory);
    }
}
