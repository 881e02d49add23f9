namespace Dcp.Tests.Config;

public sealed class ClientLifetimeTests
{
    [Theory]
    [InlineData("", "", "", 0)]
    [InlineData("client_lifetime = 1h", "", "", 60)]
    [InlineData("client_lifetime = 1h", "client_lifetime=1min", "", 1)]
    [InlineData("client_lifetime = 1h", "client_lifetime=1min", "client_lifetime=0", 0)]
    public void A_client_s_lifetime_is_its_user_s_then_its_database_s_then_the_setting(
        string global,
        string database,
        string user,
        int minutes
    ) => Assert.Equal(TimeSpan.FromMinutes(minutes), ConfigText.LoadSettings(global, database, user).ClientLifetime);
}
