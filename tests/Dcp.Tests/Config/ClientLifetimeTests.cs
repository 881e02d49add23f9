namespace Dcp.Tests.Config;

public sealed class ClientLifetimeTests
{
    [Theory]
    [InlineData("", "", "", 0)]
    [InlineData("client_lifetime = 1h", "", "", 60)]
    [InlineData("client_lifetime = 1h", "client_lifetime=1min", "", 1)]
    [InlineData("client_lifetime = 1h", "client_lifetime=1min", "client_lifetime=0", 0)]
    public void Client_lifetime_comes_from_user_then_database_then_global(
        string globalSettings,
        string databaseOptions,
        string userOptions,
        int minutes
    ) =>
        Assert.Equal(
            TimeSpan.FromMinutes(minutes),
            ConfigText.LoadSettings(globalSettings, databaseOptions, userOptions).ClientLifetime
        );
}
