using System.Text.Json;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Packaging;

/// <summary>The steps of a release that need no native build.</summary>
public sealed partial class ReleaseTests
{
    /// <summary>
    /// Makes a repository in $2 with the packaging of $1, at version 1.2.3, and runs the lines that follow.
    /// </summary>
    private const string CheckoutScript = """
        set -e
        cd "$1"
        cp -r package packaging LICENSE CHANGELOG.md Directory.Packages.props .gitignore "$2"
        cd "$2"
        unset SOURCE_DATE_EPOCH
        export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE=2027-01-02T03:04:05Z
        echo '<Version>1.2.3</Version>' >Directory.Build.props
        printf '## Unreleased\n- One change.\n' >CHANGELOG.md
        git init -q && git add -A && git -c user.name=test -c user.email=test@example.org commit -qm one

        """;

    /// <summary>Stubs take the place of the builds and the tests. Each prints its step, and fails on request.</summary>
    private const string StubsScript = """
        git config user.name test && git config user.email test@example.org
        printf '## 1.3.0\n- One change.\n' >CHANGELOG.md
        mkdir bench && printf '#!/bin/sh\necho gate\n[ gate != "$FAILING" ] && [ "$2" = packaged ]\n' >bench/gate
        printf '#!/bin/sh\necho docker\n[ docker != "$FAILING" ]\n' >bench/docker
        chmod 755 bench/*
        cat >stubs <<'END'
        step() { echo "$1"; [ "$1" != "$FAILING" ]; }
        install_test_programs() { step install; }
        check_prerequisites() { :; }
        build_tests() { :; }
        run_tests() { step profiles; }
        packages() { step packages; }
        unpack() { shipped=packaged; }
        test_shipped() { step upgrades; }
        END
        sed -i '/^version=$/r stubs' package
        """;

    [Fact]
    public async Task Only_a_tagged_commit_has_the_version_of_a_release()
    {
        using SharedTempDirectory checkout = new();

        var lines = await RunAsync(
            checkout,
            """
            between=$(./package version | tr - '~')
            ./package version
            for order in '1.2.3 lt' '1.2.4~rc.1 gt' '1.2.4 gt'; do dpkg --compare-versions $order "$between"; done
            ./package version v1.2.3 2>/dev/null || echo refused
            git tag v1.2.3
            ./package version v1.2.3
            echo more >>LICENSE
            ./package version
            """
        );

        Assert.Matches(@"^1\.2\.4-0\.dev\.20270102030405\.g[0-9a-f]{10}$", lines[0]);
        Assert.Equal(["refused", "1.2.3", $"{lines[0]}.changed"], lines[1..]);
    }

    [Fact]
    public async Task Version_0_10_0_follows_0_9_0_and_the_builds_between_them()
    {
        using SharedTempDirectory checkout = new();

        var lines = await RunAsync(
            checkout,
            """
            for release in 0.9.0 0.10.0; do
                echo "<Version>$release</Version>" >Directory.Build.props
                git -c user.name=test -c user.email=test@example.org commit -qam "$release" && git tag "v$release"
                ./package version
                git -c user.name=test -c user.email=test@example.org commit -qm later --allow-empty
                ./package version
            done >.git/versions
            previous=0
            for version in $(tr - '~' <.git/versions); do
                dpkg --compare-versions "$previous" lt "$version"
                previous=$version
            done
            cut -d - -f 1 .git/versions
            """
        );

        Assert.Equal(["0.9.0", "0.9.1", "0.10.0", "0.10.1"], lines);
    }

    [Fact]
    public async Task The_bill_of_materials_has_the_linked_packages_and_the_chart_has_the_version()
    {
        Prerequisites.RequirePackages("gcc", "libc6-dev");
        using SharedTempDirectory checkout = new();

        var lines = await RunAsync(
            checkout,
            """
            git tag v1.2.3
            mkdir -p artifacts/bin tools/Dcp.Tools/obj/Release
            printf '#!/bin/sh\n' >artifacts/bin/dcp
            printf '#!/bin/sh\necho native >artifacts/dcp.stamp\n' >dcp
            chmod 755 dcp artifacts/bin/dcp
            printf -- '-r:/packages/npgsql/10.0.3/lib/%s\n' one.dll two.dll >tools/Dcp.Tools/obj/Release/dcp.ilc.rsp
            ./package sbom chart >/dev/null
            cd artifacts/packages
            sha256sum --check --quiet SHA256SUMS
            tar -xzOf dcp-1.2.3.tgz dcp/Chart.yaml | grep -x 'appVersion: .*'
            cat dcp-1.2.3-*.cdx.json
            """
        );

        Assert.Equal("appVersion: 1.2.3", lines[0]);
        using var sbom = JsonDocument.Parse(string.Join('\n', lines[1..]));
        Assert.Collection(
            sbom.RootElement.GetProperty("components")
                .EnumerateArray()
                .Select(component => component.GetProperty("purl").GetString()),
            purl => Assert.Equal("pkg:nuget/npgsql@10.0.3", purl),
            purl => Assert.StartsWith("pkg:nuget/vizor.echarts@", purl, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("", "install profiles packages gate docker upgrades v1.3.0")]
    [InlineData("install", "install")]
    [InlineData("profiles", "install profiles")]
    [InlineData("gate", "install profiles packages gate")]
    [InlineData("docker", "install profiles packages gate docker")]
    [InlineData("upgrades", "install profiles packages gate docker upgrades")]
    public async Task A_release_checks_first_builds_once_and_tags_only_what_has_passed(string failing, string expected)
    {
        using SharedTempDirectory checkout = new();

        var lines = await RunAsync(
            checkout,
            $"""
            {StubsScript}
            git add -A && git commit -qm two
            FAILING='{failing}' ./package release 1.3.0 || true
            git tag
            """
        );

        Assert.Equal(expected, string.Join(' ', lines));
    }

    [Theory]
    [InlineData("bench/check", true)]
    [InlineData("tests/check", true)]
    [InlineData("src/tests", false)]
    [InlineData("docs/page.md", false)]
    public async Task The_gate_s_results_last_until_the_sources_of_the_packages_change(string file, bool isKept)
    {
        using SharedTempDirectory checkout = new();

        var directories = await RunAsync(
            checkout,
            $"""
            {StubsScript}
            mkdir tests src docs && printf '#!/bin/sh\necho "$5" >&3\nexit 1\n' >bench/gate
            for text in one two; do
                echo $text >{file} && git add -A && git commit -qm $text
                FAILING='' ./package release 1.3.0 3>&1 >/dev/null || true
            done
            """
        );

        Assert.Equal(2, directories.Length);
        Assert.Equal(isKept, directories[0] == directories[1]);
    }

    [Fact]
    public async Task Missing_prerequisites_are_reported_together_before_the_build()
    {
        using SharedTempDirectory checkout = new();

        var lines = await RunAsync(
            checkout,
            """
            printf '#!/bin/sh\necho compiling\n' >dcp && chmod 755 dcp
            mkdir broken && ln -s /bin/false broken/clang
            sed -i s/busybox:busybox/absent:busybox/ packaging/image/root
            PATH=$PWD/broken:$PATH ./package tar image 2>&1 || echo "status $?"
            """
        );

        Assert.Collection(
            lines,
            line => Assert.EndsWith("(apt-get install gcc libc6-dev)", line, StringComparison.Ordinal),
            line => Assert.EndsWith("(apt-get install busybox)", line, StringComparison.Ordinal),
            line => Assert.Contains("nothing was built", line, StringComparison.Ordinal),
            line => Assert.Equal("status 3", line)
        );
    }

    [Theory]
    [InlineData("bench/gate")]
    [InlineData("package")]
    public void The_test_classes_that_a_script_names_exist(string script)
    {
        var classes = TestClassRegex().Matches(File.ReadAllText(Path.Combine(DcpBinary.Root, script)));

        Assert.NotEmpty(classes);
        Assert.All(classes, name => Assert.NotNull(Type.GetType(name.Value)));
    }

    [Fact]
    public async Task The_image_has_the_package_records_of_its_libraries()
    {
        Prerequisites.RequirePackages("busybox", "procps", "postgresql");
        using SharedTempDirectory root = new();

        (
            await Tool.RunAsync(Path.Combine(DcpBinary.Root, "packaging", "image", "root"), ["/bin/true", root.Path])
        ).EnsureSuccess();

        var records = string.Concat(Directory.GetFiles(root["var/lib/dpkg/status.d"]).Select(File.ReadAllText));
        Assert.All(["libc6", "libssl3", "dash", "busybox", "libpq5"], name =>
            Assert.Contains($"Package: {name}", records, StringComparison.Ordinal)
        );
        Assert.True(File.Exists(root["etc/os-release"]));
    }

    [Fact]
    public async Task The_workflows_pass_actionlint()
    {
        var workflows = Directory.GetFiles(Path.Combine(DcpBinary.Root, ".github", "workflows"));

        var result = await Tool.RunAsync(
            FetchedTool.Find("actionlint", "actionlint"),
            ["-shellcheck=", "-pyflakes=", .. workflows]
        );

        Assert.Equal((0, ""), (result.ExitCode, result.Output));
    }

    [GeneratedRegex(@"Dcp\.SystemTests\.\w+\.\w+Tests")]
    private static partial Regex TestClassRegex();

    private static async Task<string[]> RunAsync(SharedTempDirectory checkout, string script) =>
        [
            .. (await Tool.RunAsync("bash", ["-c", CheckoutScript + script, "release", DcpBinary.Root, checkout.Path]))
                .EnsureSuccess()
                .Lines,
        ];
}
