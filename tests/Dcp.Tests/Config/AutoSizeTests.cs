using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class AutoSizeTests
{
    private const string TransactionModeConfig = "[pgbouncer]\nauth_type = any\npool_mode = transaction\n";

    [Fact]
    public void An_automatic_size_uses_the_database_s_or_the_global_bounds()
    {
        var (config, problems) = ConfigText.Load(
            TransactionModeConfig
                + "auto_pool_size_max = 50\nmin_pool_size = 3\n[databases]\na = host=x user=u pool_size=auto\nb = host=x user=u pool_size=AUTO auto_pool_size_min=5 auto_pool_size_max=9\nc = host=x user=u\n"
        );
        Assert.Empty(problems);

        PoolerSettings GetSettings(string name) => config!.GetSettings(config!.Databases[name], "u");
        Assert.Equal((new SizeBounds(3, 50), 50), (GetSettings("a").AutoSizeBounds!.Value, GetSettings("a").PoolSize));
        Assert.Equal((new SizeBounds(5, 9), 9), (GetSettings("b").AutoSizeBounds!.Value, GetSettings("b").PoolSize));
        Assert.Equal(((SizeBounds?)null, 20), (GetSettings("c").AutoSizeBounds, GetSettings("c").PoolSize));
    }

    [Fact]
    public void Auto_may_be_the_default_and_a_user_s_size_or_session_pooling_overrides_it()
    {
        var (config, problems) = ConfigText.Load(
            TransactionModeConfig
                + "default_pool_size = auto\n[databases]\na = host=x\nb = host=x pool_size=7\n[users]\ns = pool_mode=session\nf = pool_size=4\n"
        );
        Assert.NotNull(config);
        Assert.DoesNotContain(problems, problem => problem.Contains("error", StringComparison.Ordinal));
        var database = config.Databases["a"];

        Assert.Equal(new SizeBounds(2, 100), config.GetSettings(database, "any").AutoSizeBounds);
        Assert.Equal(
            ((SizeBounds?)null, 7),
            (
                config.GetSettings(config.Databases["b"], "any").AutoSizeBounds,
                config.GetSettings(config.Databases["b"], "any").PoolSize
            )
        );
        Assert.Equal(
            ((SizeBounds?)null, 100),
            (config.GetSettings(database, "s").AutoSizeBounds, config.GetSettings(database, "s").PoolSize)
        );
        Assert.Equal(
            ((SizeBounds?)null, 4),
            (config.GetSettings(database, "f").AutoSizeBounds, config.GetSettings(database, "f").PoolSize)
        );
    }

    [Fact]
    public void A_user_may_have_an_automatic_size() =>
        Assert.Equal(
            new SizeBounds(2, 100),
            ConfigText.LoadSettings("pool_mode = transaction", "pool_size=5", "pool_size=auto").AutoSizeBounds
        );

    [Theory]
    [InlineData(
        "pool_size=auto pool_mode=session",
        "error: database \"a\": pool_size = auto requires pool_mode = transaction or statement: in session pooling, each client holds a server connection until it disconnects"
    )]
    [InlineData(
        "pool_size=auto auto_pool_size_min=9 auto_pool_size_max=8",
        "error: database \"a\": auto_pool_size_min (9) exceeds auto_pool_size_max (8)"
    )]
    [InlineData(
        "pool_size=auto min_pool_size=200",
        "warning: database \"a\": min_pool_size (200) exceeds auto_pool_size_max (100), which takes precedence"
    )]
    [InlineData(
        "pool_size=auto max_db_connections=30",
        "warning: database \"a\": auto_pool_size_max (100) exceeds max_db_connections (30), which still applies but is ignored by automatic sizing"
    )]
    [InlineData(
        "pool_size=auto reserve_pool_size=3",
        "warning: database \"a\": reserve_pool_size has no effect with pool_size = auto"
    )]
    [InlineData(
        "pool_size=automatic",
        "error: \"a\": invalid value \"automatic\" for pool_size; expected auto or an integer of at least 0, or -1 for the default"
    )]
    public void Settings_that_contradict_an_automatic_size_are_reported(string entry, string expected) =>
        Assert.Contains(
            $"t.ini:5: {expected}",
            ConfigText.Load($"{TransactionModeConfig}[databases]\na = host=x user=u {entry}\n").Problems
        );

    [Fact]
    public void An_automatic_size_is_shown_as_written() =>
        Assert.Equal(
            "auto",
            Server
                .Config.Schema.SettingsTable.Find("default_pool_size")!
                .Format(
                    Server.Config.Schema.SettingsTable.Set(PoolerSettings.Default, "default_pool_size", "auto").Settings
                )
        );
}
