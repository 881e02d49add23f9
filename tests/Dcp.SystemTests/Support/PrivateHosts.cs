namespace Dcp.SystemTests.Support;

/// <summary>A hosts file that stands for DNS. Only wrapped commands see it, and they ask no name server.</summary>
internal sealed class PrivateHosts : IDisposable
{
    private readonly SharedTempDirectory _directory = new();

    internal PrivateHosts()
    {
        File.WriteAllText(_directory["nsswitch.conf"], "passwd: files\ngroup: files\nhosts: files\n");
        Set();
    }

    internal static async Task SkipIfUnavailableAsync() =>
        Assert.SkipUnless(
            (await Tool.RunAsync("unshare", ["--map-root-user", "--mount", "true"])).ExitCode == 0,
            "no mount namespace can be made here"
        );

    /// <summary>Replaces all lines, such as <c>127.0.0.2 db.example</c>.</summary>
    internal void Set(params IEnumerable<string> lines) =>
        File.WriteAllLines(_directory["hosts"], ["127.0.0.1 localhost", .. lines]);

    /// <param name="isRoot">The command starts as root, and can change to another user.</param>
    internal string[] Wrap(IEnumerable<string> command, bool isRoot = false) =>
        [
            "env",
            "RESOLV_MULTI=on",
            "unshare",
            isRoot ? "-m" : "-rm",
            "sh",
            "-ec",
            """for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file"; done; exec "$@" """,
            _directory.Path,
            .. command,
        ];

    public void Dispose() => _directory.Dispose();
}
