using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Config.HaproxyImport;
using Dcp.Server.Config.Validation;

namespace Dcp.Tests.Config;

/// <summary>Files with thousands of entries: none of them is compared with all others.</summary>
public sealed class LargeFileTests
{
    private const string ConfigHeader = """
        [pgbouncer]
        listen_addr = *
        auth_file = users
        limit_scope = cluster
        [cluster]
        name = test
        node ha1 = 10.0.0.1
        node ha2 = 10.0.0.2

        """;

    [Fact]
    public void Ten_times_the_databases_and_users_take_ten_times_the_steps()
    {
        var baselineCount = CountEnumeratedEntries(20);
        Assert.InRange(CountEnumeratedEntries(200), 1, 11 * baselineCount);
    }

    [Fact]
    public void The_number_of_import_passes_does_not_grow_with_the_proxies()
    {
        var smallImport = ImportHaproxyProxies(5);
        var largeImport = ImportHaproxyProxies(50);
        Assert.Equal(smallImport.EnumerationCount, largeImport.EnumerationCount);
    }

    [Fact]
    public void A_long_name_list_contains_exactly_its_names()
    {
        NameList names = new(string.Join(", ", Enumerable.Range(0, 100).Select(number => $"admin{number}")));
        Assert.Equal(100, names.Names.Count);
        Assert.True(names.Contains("admin0") && names.Contains("admin99"));
        Assert.False(names.Contains("admin") || names.Contains("ADMIN0"));
    }

    [Fact]
    public void A_user_pool_size_below_the_node_count_is_reported_once()
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"{ConfigHeader}[databases]\none = host=10.0.0.9\ntwo = host=10.0.0.9\n[users]\nalice = pool_size=1\n",
            "t.ini"
        );
        Assert.Null(config);
        var problem = Assert.Single(problems, problem => problem.Text.Contains("number of nodes"));
        Assert.StartsWith("the pool size of user \"alice\" (1) is less than the number of nodes (2)", problem.Text);
    }

    /// <summary>Returns the number of entries that all configuration checks enumerate.</summary>
    private static int CountEnumeratedEntries(int size)
    {
        StringBuilder text = new(ConfigHeader);
        text.Append("[databases]\n");
        for (var i = 0; i < size; i++)
            text.Append($"app{i} = host=10.0.0.9{(i % 2 == 0 ? $" user=user{i}" : "")}\n");
        text.Append("[users]\n");
        for (var i = 0; i < size; i++)
            text.Append($"user{i} = pool_size=10\n");
        using TempFolder folder = new();
        folder.Write("users", "\"alice\" \"secret\"\n");
        var file = folder.Write("t.ini", text.ToString().Replace("= users", $"= {folder["users"]}"));
        var (loadedConfig, problems) = ConfigLoader.Load(file);
        Assert.True(loadedConfig is not null, string.Join('\n', problems));

        CountingDictionary<string, DatabaseConfig> databases = new(loadedConfig.Databases);
        CountingDictionary<string, UserConfig> users = new(loadedConfig.Users);
        ConfigDraft draft = new(file, new ProblemList());
        var config = loadedConfig with { Databases = databases, Users = users };
        GlobalChecks.Run(config, draft);
        TlsChecks.Run(config, draft);
        EntryChecks.Run(config, draft);
        FrontendChecks.Run(config, draft);
        WebChecks.Run(config, draft);
        return databases.EnumeratedCount + users.EnumeratedCount;
    }

    private static HaproxySections ImportHaproxyProxies(int proxyCount)
    {
        StringBuilder text = new("defaults\n  mode tcp\n");
        for (var i = 0; i < proxyCount; i++)
            text.Append(
                $"frontend f{i}\n  bind *:{5000 + i}\n  default_backend b{i}\nbackend b{i}\n  server s 10.0.0.9:5432 check healthcheck h{i}\nhealthcheck h{i}\n  type tcp-check\n"
            );
        var sections = HaproxyFile.Read(text.ToString());
        var (translation, problems) = HaproxyImporter.Translate(
            sections,
            text.ToString(),
            "haproxy.cfg",
            new ProblemList()
        );
        Assert.True(translation is not null, string.Join('\n', problems));
        Assert.Equal(proxyCount, translation.Split("[frontend ").Length - 1);
        return sections;
    }
}
