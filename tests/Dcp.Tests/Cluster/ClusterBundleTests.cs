using System.Net;
using Dcp.Cluster;
using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;

namespace Dcp.Tests.Cluster;

public sealed class ClusterBundleTests : IDisposable
{
    private static readonly ClusterConfig s_config = new()
    {
        Name = "shop",
        Nodes =
        [
            new ClusterNode("ha1", 1, [IPAddress.Parse("10.0.0.1")]),
            new ClusterNode("ha2", 2, [IPAddress.Parse("10.0.0.2")]),
        ],
        Vips = [new Vip(IPAddress.Parse("10.0.0.250"), 24)],
        FenceDevices = [new FenceDevice("ha1", "fence_x", [new("ip", "10.0.1.1")])],
        Timing = CorosyncTiming.For(2, 1000),
        DrainSeconds = 10,
    };

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void A_written_bundle_can_be_read_back_by_its_owner_only()
    {
        var bundle = ClusterBundle.Create(s_config, "[databases]\n", null);
        bundle.Write(_file);
        var loadedBundle = ClusterBundle.Read(_file);

        Assert.Empty(bundle.FindDifferences(loadedBundle));
        Assert.Equal("ha2", ClusterMember.FindLocalNode(loadedBundle, ["192.0.2.1", "10.0.0.2"]));
        Assert.Null(ClusterMember.FindLocalNode(loadedBundle, ["192.0.2.1"]));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_file));
    }

    [Fact]
    public void A_configuration_may_have_many_databases()
    {
        var config = string.Concat(Enumerable.Range(0, 40_000).Select(i => $"tenant_{i} = host=10.0.0.9 port=5432\n"));
        ClusterBundle.Create(s_config, config, null).Write(_file);

        Assert.Equal(config, ClusterBundle.Read(_file).PoolerConfig);
    }

    [Fact]
    public void A_recreated_bundle_differs_only_in_changed_files()
    {
        var first = ClusterBundle.Create(s_config, "[databases]\n", null);

        Assert.Empty(ClusterBundle.Create(s_config, "[databases]\n", first.AuthKey).FindDifferences(first));
        Assert.Equal(
            ["corosync.conf"],
            ClusterBundle
                .Create(s_config with { Timing = CorosyncTiming.For(2, 2000) }, "[databases]\n", first.AuthKey)
                .FindDifferences(first)
        );
    }

    [Fact]
    public void A_file_that_is_missing_or_not_a_bundle_is_rejected()
    {
        File.WriteAllText(_file, "this is not a bundle, however long it may be and however often one tries");

        Assert.Contains(
            "is not a bundle from 'dcp cluster init'",
            Assert.Throws<ClusterInputException>(() => ClusterBundle.Read(_file)).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(
            $"{_file}.none: no such file; create it with 'dcp cluster init'",
            Assert.Throws<ClusterInputException>(() => ClusterBundle.Read(_file + ".none")).Message
        );
    }

    [Fact]
    public void Users_and_the_creation_time_travel_with_the_bundle_and_damage_is_noticed()
    {
        var path = Path.GetTempFileName();
        var writtenBundle = ClusterBundle.Create(s_config, "[databases]", null) with
        {
            Extras = new ConfigSet(new Dictionary<string, byte[]> { ["tls/users.txt"] = [.. "\"app\" \"secret\""u8] }),
            CreatedAt = new DateTimeOffset(2030, 1, 2, 3, 4, 5, TimeSpan.Zero),
        };
        try
        {
            writtenBundle.Write(path);
            var loadedBundle = ClusterBundle.Read(path);
            Assert.Equal(
                (writtenBundle.Extras.Digest, writtenBundle.CreatedAt),
                (loadedBundle.Extras.Digest, loadedBundle.CreatedAt)
            );
            Assert.Equal(
                ["tls/users.txt"],
                loadedBundle.FindDifferences(writtenBundle with { Extras = ConfigSet.Empty })
            );

            var content = File.ReadAllBytes(path);
            content[content.AsSpan().IndexOf("secret\""u8)]++;
            File.WriteAllBytes(path, content);
            Assert.Throws<ClusterInputException>(() => ClusterBundle.Read(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task Leave_is_rejected_on_a_host_that_dcp_did_not_join()
    {
        var root = Directory.CreateTempSubdirectory("dcp-leave-").FullName;
        try
        {
            var corosyncFile = Path.Combine(root, "corosync.conf");
            var cibFile = Path.Combine(root, "cib.xml");
            File.WriteAllText(corosyncFile, "totem { cluster_name: theirs }");
            File.WriteAllText(cibFile, "<cib/>");

            var error = await Assert.ThrowsAsync<ClusterInputException>(() =>
                new ClusterMember(root, cibFile, root).LeaveAsync()
            );

            Assert.Contains("there is nothing to leave", error.Message, StringComparison.Ordinal);
            Assert.True(File.Exists(corosyncFile) && File.Exists(cibFile));
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    [Theory]
    [InlineData("token: 1000", "token: 9000")]
    [InlineData("ha2 10.0.0.2", "ha2 10.0.0.9")]
    public void A_bundle_that_was_changed_after_init_is_rejected(string text, string replacement)
    {
        ClusterBundle.Create(s_config, "[databases]\n", null).Write(_file);
        var content = File.ReadAllBytes(_file);
        var position = content.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(text));
        System.Text.Encoding.ASCII.GetBytes(replacement).CopyTo(content, position);
        File.WriteAllBytes(_file, content);

        var rejection = Assert.Throws<ClusterInputException>(() => ClusterBundle.Read(_file));
        Assert.Contains("is damaged", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Rollback_restores_the_original_files()
    {
        File.WriteAllText(_file, "before");
        var otherFile = _file + ".other";
        ClusterFiles files = new();
        files.Write(_file, "after"u8.ToArray(), UnixFileMode.UserRead);
        files.Write(otherFile, "new"u8.ToArray(), UnixFileMode.UserRead);
        Assert.Equal(("after", "new"), (File.ReadAllText(_file), File.ReadAllText(otherFile)));

        files.Rollback();

        Assert.Equal("before", File.ReadAllText(_file));
        Assert.False(File.Exists(otherFile));
    }

    [Fact]
    public void Unchanged_files_are_not_written_again()
    {
        File.WriteAllText(_file, "same");
        ClusterFiles files = new();
        files.Write(_file, "same"u8.ToArray(), UnixFileMode.UserRead);

        Assert.Empty(files.ChangedPaths);
    }

    [Theory]
    [InlineData("ip", null)]
    [InlineData("ip,pcmk_delay_base", null)]
    [InlineData("ip,colour", "has no parameter 'colour'")]
    [InlineData("", "requires parameter 'ip'")]
    public void A_fence_device_is_checked_by_its_agents_metadata(string keys, string? problem)
    {
        const string Metadata = """
            <resource-agent><parameters>
              <parameter name="action" required="1"><content type="string" default="reboot"/></parameter>
              <parameter name="ip" required="1"><content type="string"/></parameter>
              <parameter name="plug" required="1"><content type="string"/></parameter>
            </parameters></resource-agent>
            """;
        FenceDevice device = new(
            "ha1",
            "fence_x",
            [
                .. keys.Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(key => new KeyValuePair<string, string>(key, "1")),
            ]
        );

        if (problem is null)
            Assert.Null(FenceMetadata.Validate(device, Metadata));
        else
            Assert.Contains(problem, FenceMetadata.Validate(device, Metadata), StringComparison.Ordinal);
    }
}
