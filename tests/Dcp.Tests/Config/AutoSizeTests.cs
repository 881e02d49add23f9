using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class AutoSizeTests
{
    private const string Transactions = "[pgbouncer]\nauth_type = any\npool_mode = transaction\n";

    [Fact]
    public void A_size_steers_itself_between_bounds_of_the_database_or_of_all()
    {
        var (config, problems) = ConfigText.Load(
            Transactions
                + "auto_pool_size_max = 50\nmin_pool_size = 3\n[databases]\na = host=x user=u pool_size=auto\nb = host=x user=u pool_size=AUTO auto_pool_size_min=5 auto_pool_size_max=9\nc = host=x user=u\n"
        );
        Assert.Empty(problems);

        PoolerSettings Of(string name) => config!.SettingsOf(config!.Databases[name], "u");
        Assert.Equal((new SizeBounds(3, 50), 50), (Of("a").AutoSize!.Value, Of("a").PoolSize));
        Assert.Equal((new SizeBounds(5, 9), 9), (Of("b").AutoSize!.Value, Of("b").PoolSize));
        Assert.Equal(((SizeBounds?)null, 20), (Of("c").AutoSize, Of("c").PoolSize));
    }

    [Fact]
    public void It_may_be_the_default_and_a_users_own_size_or_session_pooling_makes_it_fixed()
    {
        var (config, problems) = ConfigText.Load(
            Transactions
                + "default_pool_size = auto\n[databases]\na = host=x\nb = host=x pool_size=7\n[users]\ns = pool_mode=session\nf = pool_size=4\n"
        );
        Assert.NotNull(config);
        Assert.DoesNotContain(problems, problem => problem.Contains("error", StringComparison.Ordinal));
        var database = config.Databases["a"];

        Assert.Equal(new SizeBounds(2, 100), config.SettingsOf(database, "any").AutoSize);
        Assert.Equal(
            ((SizeBounds?)null, 7),
            (
                config.SettingsOf(config.Databases["b"], "any").AutoSize,
                config.SettingsOf(config.Databases["b"], "any").PoolSize
            )
        );
        Assert.Equal(
            ((SizeBounds?)null, 100),
            (config.SettingsOf(database, "s").AutoSize, config.SettingsOf(database, "s").PoolSize)
        );
        Assert.Equal(
            ((SizeBounds?)null, 4),
            (config.SettingsOf(database, "f").AutoSize, config.SettingsOf(database, "f").PoolSize)
        );
    }

    [Fact]
    public void A_user_may_have_a_size_that_steers_itself() =>
        Assert.Equal(
            new SizeBounds(2, 100),
            ConfigText.Settings("pool_mode = transaction", "pool_size=5", "pool_size=auto").AutoSize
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
            ConfigText.Load($"{Transactions}[databases]\na = host=x user=u {entry}\n").Problems
        );

    [Fact]
    public void It_is_shown_as_it_is_written() =>
        Assert.Equal(
            "auto",
            Server
                .Config.Table.SettingsTable.Find("default_pool_size")!
                .Format(
                    Server.Config.Table.SettingsTable.Set(PoolerSettings.Default, "default_pool_size", "auto").Settings
                )
        );
}
