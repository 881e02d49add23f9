using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

public sealed class PgBouncerDefaultsTests
{
    /// <summary>
    /// dcp's own settings whose default is not "off", and that need no other default for PgBouncer's behavior. Each
    /// has its reason.
    /// </summary>
    private static readonly Dictionary<string, string> s_withoutDifference = new()
    {
        ["defaults"] = "the switch itself",
        ["auth_passthrough_require_tls"] = "needs the method passthrough",
        ["auth_passthrough_ttl"] = "needs the method passthrough",
        ["auto_pool_size_min"] = "needs an automatic pool size",
        ["auto_pool_size_max"] = "needs an automatic pool size",
        ["host_guaranteed"] = "needs max_host_connections",
        ["limit_scope"] = "node is what PgBouncer does",
        ["cluster_guaranteed"] = "needs limit_scope = cluster",
        ["peer_port"] = "needs peer_dns_name",
        ["server_audit_delay"] = "nothing is audited with transaction_state = ignore",
        ["max_abandoned_connections"] = "abandoned_timeout = immediate leaves none",
        ["server_tls_sslnegotiation"] = "postgres is what PgBouncer does",
        ["log_format"] = "text is PgBouncer's format",
        ["tls_records"] = "neither clients nor the database can tell",
        ["reactors"] = "neither clients nor the database can tell",
        ["track_sequences"] = "nothing is tracked with transaction_state = ignore",
        ["transport"] = "neither clients nor the database can tell",
    };

    public static TheoryData<string> Differences =>
        [.. SettingsTable.Declared.Where(s => s.PgBouncerDefaultText is not null).Select(s => s.Name)];

    [Fact]
    public void Each_setting_that_PgBouncer_lacks_is_off_or_declares_the_value_for_its_behavior()
    {
        // A switch without a default has a third meaning, so null does not count as off for it.
        var undecided =
            from setting in SettingsTable.Declared
            where !SettingsTableTests.PgBouncerNames.Contains(setting.Name) && setting.PgBouncerDefaultText is null
            where setting.DefaultText is not ("0" or "off" or "" or null) || setting is TypedSetting<bool?>
            select setting.Name;

        Assert.Equal(s_withoutDifference.Keys.Order(), undecided.Order());
    }

    [Theory]
    [MemberData(nameof(Differences))]
    public void The_choice_of_a_database_overrides_the_global_one(string name)
    {
        var setting = SettingsTable.Declared.Single(s => s.Name == name);
        var (dcp, pgBouncer) = (setting.DefaultText, setting.PgBouncerDefaultText);

        Assert.NotEqual(dcp, pgBouncer);
        Assert.Equal(dcp, setting.Format(ConfigText.LoadSettings("")));
        Assert.Equal(pgBouncer, setting.Format(ConfigText.LoadSettings("defaults = pgbouncer")));
        Assert.Equal(pgBouncer, setting.Format(ConfigText.LoadSettings("", "defaults=pgbouncer")));
        Assert.Equal(dcp, setting.Format(ConfigText.LoadSettings("defaults = pgbouncer", "defaults=dcp")));
    }

    [Theory]
    [MemberData(nameof(Differences))]
    public void The_manual_lists_each_difference(string name) =>
        Assert.Matches(
            $"`{name} ?= ?{SettingsTable.Declared.Single(s => s.Name == name).PgBouncerDefaultText}`",
            Repository.Read("docs/replacing-pgbouncer.md")
        );

    [Theory]
    [InlineData("transaction_state = follow\ndefaults = pgbouncer", "", "")]
    [InlineData("defaults = pgbouncer\ntransaction_state = follow", "", "")]
    [InlineData("transaction_state = follow", "defaults=pgbouncer", "")]
    [InlineData("defaults = pgbouncer", "transaction_state=follow", "")]
    [InlineData("", "transaction_state=follow defaults=pgbouncer", "")]
    [InlineData("", "defaults=pgbouncer transaction_state=follow", "")]
    [InlineData("", "defaults=pgbouncer", "transaction_state=follow")]
    public void An_explicit_setting_wins_wherever_it_stands(string global, string database, string user)
    {
        var settings = ConfigText.LoadSettings(global, database, user);

        Assert.Equal((SessionStateMode.Follow, false), (settings.SessionStateMode, settings.LoadShedding));
    }

    [Theory]
    [InlineData("defaults = pgbouncer", "flavor=cockroachdb")]
    [InlineData("", "defaults=pgbouncer flavor=cockroachdb")]
    public void A_flavor_counts_as_explicit(string global, string database) =>
        Assert.True(ConfigText.LoadSettings(global, database).RetriesDrained);

    [Fact]
    public void Set_switches_the_defaults_and_keeps_what_was_set()
    {
        var config = ConfigText.LoadValid($"[pgbouncer]\n{ConfigText.MinimalSettings}\n[databases]\nd = user=u");
        Set("load_shedding", "1");
        Set("defaults", "pgbouncer");

        Assert.Equal((SessionStateMode.Ignore, true), (config.Pooler.SessionStateMode, config.Pooler.LoadShedding));
        Assert.Equal(
            ("SET", "default"),
            (config.DescribeSource("defaults"), config.DescribeSource("transaction_state"))
        );

        Set("defaults", "dcp");

        Assert.DoesNotContain(SettingsTable.FindDifferences(PoolerSettings.Default, config.Pooler), s =>
            s.PgBouncerDefaultText is not null
        );

        void Set(string name, string value) =>
            config = ConfigLoader.WithSettings(
                config,
                SettingsTable.Set(config.Pooler, name, value).Settings,
                new(),
                new()
            );
    }
}
