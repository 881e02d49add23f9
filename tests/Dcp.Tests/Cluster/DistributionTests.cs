using System.Text;
using Dcp.Cluster;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Config;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Cluster;

/// <summary>The files of one node, as <c>push</c> and <c>join</c> read and replace them.</summary>
public sealed class DistributionTests : IDisposable
{
    private static readonly DateTimeOffset s_noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly string _root = Directory.CreateTempSubdirectory("dcp-files-").FullName;
    private readonly ConfigDirectory _directory;
    private readonly ConfigStore _store;
    private readonly ConfigInstaller _installer;

    public DistributionTests()
    {
        _directory = new ConfigDirectory(Directory.CreateDirectory($"{_root}/etc").FullName, Disk.Local);
        _store = new ConfigStore($"{_root}/store", Disk.Local);
        _installer = new ConfigInstaller(_directory, _store, null);
        Write("users", "\"app\" \"old\"\n");
        Write("dcp.ini", $"[databases]\napp = host=db\n[pgbouncer]\nauth_file = {_root}/etc/users\n");
    }

    private DcpConfig Config => ConfigLoader.Load(_directory.MainFile).Config!;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Symlinks_and_files_outside_the_directory_are_not_distributed()
    {
        File.WriteAllText($"{_root}/local.ini", "");
        File.CreateSymbolicLink($"{_root}/etc/link.ini", $"{_root}/local.ini");
        Write("unused.ini", "");
        File.AppendAllText(_directory.MainFile, $"%include {_root}/local.ini\n%include {_root}/etc/link.ini\n");

        Assert.Equal(["dcp.ini", "users"], _directory.ReadSharedFiles(Config).Files.Keys.Order());
        Assert.Equal(2, _directory.ListLocal(Config).Count());
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/outside")]
    [InlineData("a\0b")]
    public void A_set_with_a_name_outside_the_directory_writes_nothing(string name)
    {
        Assert.Throws<ClusterInputException>(() => _installer.Write(CreateConfigSet(("users", "new"), (name, ""))));

        Assert.Equal("\"app\" \"old\"\n", Read("users"));
        Assert.False(File.Exists($"{_root}/outside"));
    }

    [Theory]
    [InlineData("certs", "../own", "certs/key")]
    [InlineData("certs", "../own", "certs/new/key")]
    [InlineData("key", "../own/key", "key")]
    public void No_write_follows_a_link_even_if_it_appears_after_the_check(string link, string target, string name)
    {
        var ownKey = $"{Directory.CreateDirectory($"{_root}/own")}/key";
        File.WriteAllText(ownKey, "private");
        File.CreateSymbolicLink($"{_root}/etc/{link}", target);
        var set = CreateConfigSet(("users", "new"), (name, "pushed"));

        Assert.Throws<ClusterInputException>(() => _directory.RequireWritable(set));
        Assert.Throws<IOException>(() => _installer.Write(set));

        Assert.Null(_directory.ReadFile(name));
        Assert.Equal([ownKey], Directory.GetFileSystemEntries($"{_root}/own"));
        Assert.Equal(("private", "\"app\" \"old\"\n"), (File.ReadAllText(ownKey), Read("users")));
    }

    [Fact]
    public void A_version_has_the_identity_key_but_no_credential_that_a_node_renews()
    {
        Write("identity.key", new string('a', 64));
        Write("token", "short-lived");
        File.AppendAllText(
            _directory.MainFile,
            $"pool_mode = transaction\n[databases]\nrows = host=db user=pool password_file={_root}/etc/token "
                + $"identity_setting=app.user identity_key_file={_root}/etc/identity.key\n"
        );

        Assert.Equal(["dcp.ini", "identity.key", "users"], _directory.ReadSharedFiles(Config).Files.Keys.Order());
        Assert.Contains($"{_root}/etc/token", PoolerAccount.ListInputFiles(Config));
    }

    [Fact]
    public void The_cluster_section_of_a_version_is_read_without_the_files_on_disk()
    {
        const string Section = "[cluster]\nname = shop\nnode a = 10.0.0.1\nnode b = 10.0.0.2\nfence = none\nvip = ";
        Write("cluster.ini", $"{Section}10.0.0.251/24");
        var set = CreateConfigSet(
            (
                "dcp.ini",
                $"[pgbouncer]\nlisten_port = 7000\nshutdown_notice = 45\nshutdown_timeout = 10\nclient_tls_sslmode = require\nclient_tls_cert_file = {_root}/etc/deleted.crt\n%include {_root}/etc/cluster.ini"
            ),
            ("cluster.ini", $"{Section}10.0.0.250/24")
        );

        var cluster = ClusterSectionChange.ReadCluster(set, _directory);

        Assert.Equal(("10.0.0.250", 7000), ($"{Assert.Single(cluster.Vips).Address}", cluster.Port));
        Assert.Equal(77, cluster.StopTimeoutSeconds);
    }

    [Fact]
    public void A_failed_listener_counts_unless_its_address_is_a_VIP()
    {
        File.AppendAllText(
            _directory.MainFile,
            "[cluster]\nname = a\nnode a = 10.0.0.1\nnode b = 10.0.0.2\nfence = none\nvip = 10.0.0.9/24"
        );
        var served = ServedConfig.From([
            ["listener", "10.0.0.9:5433", ""],
            ["listener", "0.0.0.0:5434", ""],
            ["listener", "[web]", ""],
        ])!;

        Assert.True(served.LacksClientPort(Config));
        Assert.False((served with { FailedListeners = ["10.0.0.9:5433", "[web]"] }).LacksClientPort(Config));

        NodeProblem[] listed =
        [
            new("critical", "listen", "10.0.0.9:5433", "cannot listen.", "Wait."),
            new("critical", "cluster", "ha2 is unclean", "cluster: ha2 is unclean.", "Wait."),
            new("critical", "hosts", "app", "app: no host is read-write.", "Promote one."),
        ];
        Assert.Equal(listed[2..], (served with { Problems = listed }).ListProblems(Config));
    }

    [Fact]
    public void A_trial_accepts_a_missing_socket_directory_without_creating_it()
    {
        File.AppendAllText(_directory.MainFile, $"unix_socket_dir = {_root}/run\n");

        Assert.NotNull(PoolerFile.Read(_directory.MainFile, isForStart: false).Fault);
        Assert.Null(PoolerFile.ReadForTrial(_directory.MainFile).Fault);
        Assert.False(Directory.Exists($"{_root}/run"));
    }

    [Fact]
    public void A_version_that_the_cluster_has_bypassed_is_kept_as_a_copy()
    {
        var (first, own, other) = (
            CreateConfigSet(("users", "1")),
            CreateConfigSet(("users", "own")),
            CreateConfigSet(("users", "2"))
        );
        Install(1, first);
        Install(2, own);

        var note = Assert.Single(_installer.Install(new ConfigVersion(2, other.Digest, first.Digest), other, s_noon));

        Assert.Equal("own", File.ReadAllText(note.Split(' ')[^1]));
    }

    [Fact]
    public void An_include_that_belongs_to_one_node_is_not_compared()
    {
        File.WriteAllText($"{_root}/local.ini", "listen_backlog = 7\n");
        File.AppendAllText(_directory.MainFile, $"%include {_root}/local.ini\n");
        ServedConfig served = new(
            ConfigFingerprint.DigestFiles(Config),
            ConfigFingerprint.DigestSettings(Config),
            false
        );

        Assert.Equal(
            [_directory.MainFile, $"{_root}/etc/users", "auth_file"],
            served.ListSharedDigests(Config, _directory).Select(entry => entry.Name)
        );
    }

    [Fact]
    public void An_edit_that_only_this_node_has_is_reported_and_kept_as_a_copy()
    {
        var firstSet = _directory.ReadSharedFiles(Config);
        Assert.Empty(Install(1, firstSet));
        var secondSet = CreateConfigSet(("dcp.ini", Read("dcp.ini")), ("users", "\"app\" \"new\"\n"));
        Assert.Empty(_installer.FindLocalEdits(secondSet, []));

        Write("users", "\"mine\" \"x\"\n");
        Assert.Equal([$"{_root}/etc/users"], _installer.FindLocalEdits(secondSet, _store.ListKnownHashes()));
        Assert.Empty(_installer.FindLocalEdits(secondSet, [.. _directory.ReadSharedFiles(Config).HashFiles().Values]));

        var note = Assert.Single(Install(2, secondSet));
        Assert.Equal("\"mine\" \"x\"\n", File.ReadAllText(note.Split(' ')[^1]));
        Assert.Equal(secondSet.Digest, _directory.ReadSharedFiles(Config).Digest);
        Assert.Equal(ClusterFiles.OwnerOnly, File.GetUnixFileMode($"{_root}/etc/users"));
        Assert.Equal(firstSet.Digest, _store.Find(firstSet.Digest)?.Digest);
    }

    [Fact]
    public void A_rule_file_that_a_version_drops_is_removed_from_its_directory()
    {
        File.AppendAllText(_directory.MainFile, $"auth_type = hba\nauth_hba_file = {_root}/etc/hba\n");
        Write("hba", "include_dir rules\n");
        Write("rules/a.conf", "host all app all scram-sha-256\n");
        var setWithoutRule = _directory.ReadSharedFiles(Config);
        Write("rules/b.conf", "host all all all trust\n");
        Install(1, _directory.ReadSharedFiles(Config));

        Assert.Empty(Install(2, setWithoutRule));

        Assert.False(File.Exists($"{_root}/etc/rules/b.conf"));
    }

    [Fact]
    public void Many_reloads_do_not_displace_the_version_that_a_rollback_needs()
    {
        var previousSet = _directory.ReadSharedFiles(Config);
        _store.SetServed(previousSet);
        _installer.Install(
            new ConfigVersion(1, CreateConfigSet(("users", "")).Digest, previousSet.Digest),
            CreateConfigSet(("users", "")),
            s_noon
        );

        for (var i = 0; i < 15; i++)
            _store.SetServed(CreateConfigSet(("users", $"{i}")));

        Assert.NotNull(_store.Find(previousSet.Digest));
        Assert.InRange(Directory.GetFiles($"{_root}/store", "*.set").Length, 10, 12);
    }

    [Theory]
    [InlineData("3 aa -", false)]
    [InlineData("4 bb aa pending", true)]
    [InlineData("3 bb aa", true)]
    [InlineData("2 bb aa", false)]
    public void A_node_is_never_behind_an_older_config_version(string text, bool isBehind)
    {
        var version = ConfigVersion.Parse(text)!;

        Assert.Equal(text, version.ToString());
        Assert.Equal(isBehind, (InstalledFiles.None with { Version = 3, Digest = "aa" }).IsBehind(version));
    }

    /// <summary>The times are hours after the bundle was made.</summary>
    [Theory]
    [InlineData(null, 1, "kept")]
    [InlineData(null, -1, "saved")]
    [InlineData(-2, null, "written")]
    [InlineData(1, null, "kept")]
    [InlineData(-2, 1, "kept")]
    [InlineData(-2, -1, "refused")]
    public void A_bundle_does_not_overwrite_newer_files_unless_forced(
        int? joinedAtHour,
        int? editedAtHour,
        string expected
    )
    {
        var path = _directory.MainFile;
        if (joinedAtHour is { } joinHours)
        {
            BundlePlan earlierPlan = new(_store, s_noon.AddHours(joinHours), force: false);
            earlierPlan.Accept(path, File.ReadAllBytes(path), isOwnedByBundle: true, isExample: false);
            earlierPlan.RecordInstalled();
        }

        if (editedAtHour is { } editHours)
        {
            File.AppendAllText(path, "; edited\n");
            File.SetLastWriteTimeUtc(path, s_noon.AddHours(editHours).UtcDateTime);
        }

        Assert.Equal(expected, Join(force: false));
        Assert.Equal(editedAtHour is null ? "written" : "saved", Join(force: true));

        string Join(bool force)
        {
            BundlePlan plan = new(_store, s_noon, force);
            try
            {
                plan.Accept(path, [], isOwnedByBundle: true, isExample: false);
                plan.SaveCopies();
                return plan.Notes.SingleOrDefault()?.Split(' ')[0] ?? "written";
            }
            catch (ClusterInputException)
            {
                return "refused";
            }
        }
    }

    [Fact]
    public void A_bundle_does_not_overwrite_a_user_file_it_does_not_own() =>
        Assert.False(
            new BundlePlan(_store, DateTimeOffset.MaxValue, force: false).Accept($"{_root}/etc/users", [], false, false)
        );

    [Fact]
    public void A_running_dcp_is_compared_with_its_files()
    {
        ServedConfig served = new(
            ConfigFingerprint.DigestFiles(Config),
            ConfigFingerprint.DigestSettings(Config),
            false
        );
        Assert.Empty(served.ListNeedingReload(Config));

        Write("users", "\"app\" \"new\"\n");
        File.AppendAllText(_directory.MainFile, "listen_port = 7000\nmax_client_conn = 5\ndefault_pool_size = 20\n");

        Assert.Equal([_directory.MainFile, $"{_root}/etc/users", "max_client_conn"], served.ListNeedingReload(Config));
        Assert.Equal(["listen_port"], served.ListNeedingRestart(Config));
    }

    [Fact]
    public void A_report_of_many_files_is_shortened_but_still_shows_a_difference()
    {
        static NodeReport Create(string lastDigest) =>
            NodeReport.Parse(
                $"{new NodeReport { Digests = [.. Enumerable.Range(0, 900).Select(i => ($"/a {i}", i == 899 ? lastDigest : "1"))] }}"
            );

        Assert.Equal(61, Create("1").Digests.Count);
        Assert.NotEqual(Create("1").Digests, Create("2").Digests);
    }

    [Theory]
    [InlineData(
        "[pgbouncer]\npool_mode = session",
        "[pgbouncer]\npool_mode = transaction",
        "- [pgbouncer] pool_mode = session|+ [pgbouncer] pool_mode = transaction"
    )]
    [InlineData("\"a\" \"s3cret\"\n\"b\" \"x\"", "\"a\" \"s3cret2\"", "- user \"b\"|~ user \"a\"")]
    [InlineData("", "[databases]\na = password = 's3 ''cret' host=x", "+ [databases] a = password = ******** host=x")]
    [InlineData("", "[databases]\na = postgresql://u:s3cret@h/d", "+ [databases] a = postgresql://u:********@h/d")]
    [InlineData("", "[cluster]\nfence a = fence_x passwd=s3cret", "+ [cluster] fence a = fence_x passwd=********")]
    [InlineData("", "[pgbouncer]\nauth_ldap_options = s3cret", "+ [pgbouncer] auth_ldap_options = ********")]
    [InlineData("", "[web]\ntoken a = s3cret", "+ [web] token a = ********")]
    [InlineData(
        "",
        "host all all all ldap ldapbindpasswd=\"s3 cret\"",
        "+ host all all all ldap ldapbindpasswd=********"
    )]
    [InlineData("s3cret", "czNjcmV0==", "")]
    [InlineData("", "-----BEGIN PRIVATE KEY-----\ns3cret", "")]
    public void Changes_are_shown_without_secrets(string before, string after, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                '|',
                ConfigDiff
                    .Describe(CreateConfigSet(("a", before)), CreateConfigSet(("a", after)))
                    .Skip(1)
                    .Select(line => line.Trim())
            )
        );

    [Theory]
    [InlineData("unix_socket_dir = /run/dcp/", "cannot access")]
    [InlineData("unix_socket_dir = /run", "unix_socket_dir must be /run/dcp")]
    [InlineData("unix_socket_dir = /run/dcp\npidfile = /run/dcp.pid", "pidfile must be in /run/dcp")]
    public void Settings_that_conflict_with_the_systemd_unit_are_reported(string settings, string obstacle)
    {
        var text = $"[databases]\napp = host=db\n[pgbouncer]\nlogfile = /tmp/dcp.log\n{settings}";

        Assert.Contains(
            obstacle,
            ServiceUnit.FindObstacle(ConfigLoader.LoadText(text, "/etc/dcp/dcp.ini").Config!),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_manuals_cluster_extends_the_packaged_file_and_the_production_guides()
    {
        var section = ReadExample("docs/high-availability.md");
        var packaged = Repository
            .Read("packaging/files/dcp.ini")
            .Replace("listen_addr = localhost", "listen_addr = *", StringComparison.Ordinal);
        // The guide's certificates do not exist here.
        var production = ReadExample("docs/production.md")
            .Split('\n')
            .Where(line => !line.Contains("_tls_", StringComparison.Ordinal));

        Assert.Equal(["[cluster]"], section.Split('\n').Where(line => line.StartsWith('[')));
        Assert.All([packaged, string.Join('\n', production)], file =>
        {
            var (config, problems) = ConfigLoader.LoadText(file + section, "dcp.ini");
            Assert.True(config is not null, string.Join('\n', problems));
            Assert.Empty(ClusterConfigReader.Read(config).Problems);
        });

        static string ReadExample(string page) =>
            Sample.Parse(page, Repository.Read(page)).First(sample => sample.Language == "ini").Text;
    }

    private IReadOnlyList<string> Install(int version, ConfigSet set) =>
        _installer.Install(new ConfigVersion(version, set.Digest, _store.ServedDigest), set, s_noon);

    private static ConfigSet CreateConfigSet(params (string Name, string Text)[] files) =>
        new(files.ToDictionary(file => file.Name, file => Encoding.UTF8.GetBytes(file.Text)));

    private string Read(string name) => File.ReadAllText(_directory.GetPath(name));

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory.GetPath(name))!);
        File.WriteAllText(_directory.GetPath(name), text);
    }
}
