using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class EffectiveSettingsTests
{
    [Fact]
    public void Pool_sizes_come_from_the_user_then_the_database_then_the_setting()
    {
        const string globalSettings = "default_pool_size = 1\nreserve_pool_size = 2\npool_mode = session";
        const string databaseOptions = "pool_size=3 reserve_pool_size=4 pool_mode=transaction";
        const string userOptions = "pool_size=5 reserve_pool_size=6 pool_mode=statement";

        Assert.Equal((1, 2, PoolMode.Session), GetSizes(ConfigText.LoadSettings(globalSettings)));
        Assert.Equal(
            (1, 2, PoolMode.Session),
            GetSizes(ConfigText.LoadSettings(globalSettings, userOptions: "query_timeout=1"))
        );
        Assert.Equal((3, 4, PoolMode.Transaction), GetSizes(ConfigText.LoadSettings(globalSettings, databaseOptions)));
        Assert.Equal(
            (5, 6, PoolMode.Statement),
            GetSizes(ConfigText.LoadSettings(globalSettings, databaseOptions, userOptions))
        );

        static (int, int, PoolMode) GetSizes(PoolerSettings settings) =>
            (settings.PoolSize, settings.ReserveServers, settings.PoolMode);
    }

    [Fact]
    public void Zero_overrides_a_pool_size_but_not_a_connection_limit_or_lifetime()
    {
        var settings = ConfigText.LoadSettings(
            "reserve_pool_size = 9\nmax_db_connections = 7\nmax_user_connections = 8",
            "pool_size=0 reserve_pool_size=0 max_db_connections=0 server_lifetime=0",
            "max_user_connections=0"
        );

        Assert.Equal(
            (0, 0, 7, 8),
            (settings.PoolSize, settings.ReserveServers, settings.MaxDbConnections, settings.MaxUserConnections)
        );
        Assert.Equal(TimeSpan.FromHours(1), settings.ServerLifetime);
    }

    [Theory]
    [InlineData(5, 3, 3)]
    [InlineData(5, 9, 5)]
    [InlineData(0, 9, 9)]
    public void The_minimum_size_is_capped_by_the_size(int size, int min, int expected) =>
        Assert.Equal(expected, ConfigText.LoadSettings("", $"pool_size={size} min_pool_size={min}").MinServers);

    [Fact]
    public void Without_a_reserve_timeout_there_is_no_reserve() =>
        Assert.Equal(0, ConfigText.LoadSettings("reserve_pool_size = 3\nreserve_pool_timeout = 0").ReserveServers);

    [Fact]
    public void A_clients_wait_is_limited_by_its_user_then_its_database_then_the_setting()
    {
        Assert.Equal(TimeSpan.FromSeconds(120), GetWaitTimeout("", ""));
        Assert.Equal(TimeSpan.FromSeconds(2), GetWaitTimeout("query_wait_timeout=2", ""));
        Assert.Equal(TimeSpan.Zero, GetWaitTimeout("query_wait_timeout=2", "query_wait_timeout=0"));

        static TimeSpan GetWaitTimeout(string databaseOptions, string userOptions) =>
            ConfigText.LoadSettings("", databaseOptions, userOptions).QueryWaitTimeout;
    }

    [Fact]
    public void A_users_other_timeouts_replace_the_global_ones_when_above_zero()
    {
        var oneSecond = TimeSpan.FromSeconds(1);

        var settings = ConfigText.LoadSettings(
            "idle_transaction_timeout = 1\nclient_idle_timeout = 1\nquery_timeout = 1\ntransaction_timeout = 1",
            userOptions: "idle_transaction_timeout=2 client_idle_timeout=0 query_timeout=3"
        );

        Assert.Equal(
            (2 * oneSecond, oneSecond, 3 * oneSecond, oneSecond),
            (
                settings.IdleTransactionTimeout,
                settings.ClientIdleTimeout,
                settings.QueryTimeout,
                settings.TransactionTimeout
            )
        );
    }

    [Fact]
    public void A_configuration_finds_the_users_entry_by_name()
    {
        var config = ConfigText.LoadValid(
            "[pgbouncer]\nauth_type=any\n[databases]\nd = host=x user=u\n[users]\nu = pool_size=3 idle_transaction_timeout=4\n"
        );

        Assert.Equal(3, config.GetSettings(config.Databases["d"], "u").PoolSize);
        Assert.Equal(20, config.GetSettings(config.Databases["d"], "other").PoolSize);
        Assert.Equal(TimeSpan.FromSeconds(4), config.GetSettings(config.Databases["d"], "u").IdleTransactionTimeout);
    }

    [Fact]
    public void Minus_one_falls_back_to_the_database_or_global_value()
    {
        var settings = ConfigText.LoadSettings(
            "pool_mode = statement",
            "pool_size=7",
            "pool_size=3 pool_size=-1 pool_mode=-1"
        );

        Assert.Equal((7, PoolMode.Statement), (settings.PoolSize, settings.PoolMode));
    }
}
