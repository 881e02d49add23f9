using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>Packs the archive with <c>./package tar</c>, around a fake for the program, and unpacks it.</summary>
public sealed class ArchiveTests
{
    /// <summary>Makes a checkout in $2 whose native build is done, and packs it.</summary>
    private const string PackScript = """
        set -e
        cd "$1"
        cp -r package packaging docs LICENSE CHANGELOG.md Directory.Build.props Directory.Packages.props "$2"
        cd "$2"
        mkdir -p artifacts/bin tools/Dcp.Tools/obj/Release
        printf '#!/bin/sh\n' | tee dcp >artifacts/bin/dcp
        chmod 755 dcp artifacts/bin/dcp
        echo native >artifacts/dcp.stamp
        touch tools/Dcp.Tools/obj/Release/dcp.ilc.rsp
        ./package tar
        """;

    [Fact]
    public async Task Unpacking_the_archive_again_keeps_the_configuration_and_its_modes()
    {
        using SharedTempDirectory checkout = new();
        using SharedTempDirectory prefix = new();
        const UnixFileMode restrictedMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var cancellation = TestContext.Current.CancellationToken;
        string[] files = ["dcp.ini", "userlist.txt"];
        (await Tool.RunAsync("bash", ["-c", PackScript, "pack", DcpBinary.Root, checkout.Path])).EnsureSuccess();
        var archive = Assert.Single(Directory.GetFiles(checkout["artifacts/packages"], "*.tar.gz"));
        Directory.CreateDirectory(prefix["etc/dcp"], restrictedMode);
        foreach (var file in files)
            await File.WriteAllTextAsync(prefix[$"etc/dcp/{file}"], "mine", cancellation);

        (await Tool.RunAsync("tar", ["-xzf", archive, "--strip-components=1", "-C", prefix.Path])).EnsureSuccess();

        Assert.Equal(restrictedMode, File.GetUnixFileMode(prefix["etc/dcp"]));
        foreach (var file in files)
        {
            Assert.Equal("mine", await File.ReadAllTextAsync(prefix[$"etc/dcp/{file}"], cancellation));
            Assert.True(File.Exists(prefix[$"share/doc/dcp/examples/{file}"]), file);
        }
    }
}
