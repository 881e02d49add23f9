using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Config;

public sealed class LdapOptionsKindTests
{
    [Theory]
    [InlineData("ldapserver=a ldapbindpasswd=SECRET ldaptls=1", "ldapserver=a ldapbindpasswd=*** ldaptls=1")]
    [InlineData("ldapbindpasswd=\"SE CRET\" ldaptls=1", "ldapbindpasswd=*** ldaptls=1")]
    [InlineData("\"ldapbindpasswd=SE \"\"CRET\" ldaptls=1", "\"ldapbindpasswd=***\" ldaptls=1")]
    [InlineData("ldapbindpasswd=SECRET", "ldapbindpasswd=***")]
    [InlineData("ldapserver=a", "ldapserver=a")]
    public void The_password_is_not_shown(string configuredValue, string displayedValue)
    {
        var setting = SettingsTable.Find("auth_ldap_options")!;

        Assert.Equal(displayedValue, setting.Format(setting.Apply(SettingsTable.Defaults, configuredValue)!));
    }
}
