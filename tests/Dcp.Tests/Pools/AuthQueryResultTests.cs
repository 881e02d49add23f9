using Dcp.Server.Pools;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Pools;

public sealed class AuthQueryResultTests
{
    /// <summary>As with PgBouncer since 1.26.</summary>
    [Fact]
    public void A_row_without_a_name_is_an_unknown_user()
    {
        var response = AuthQueryResult.Parse(new ServerQueryResult { Rows = { new string?[] { null, null } } });

        Assert.Null(response.Problem);
        Assert.Null(response.UserName);
    }

    [Fact]
    public void A_row_without_a_secret_is_a_user_without_a_password()
    {
        var response = AuthQueryResult.Parse(new ServerQueryResult { Rows = { new[] { "erin", null } } });

        Assert.Equal("erin", response.UserName);
        Assert.Equal(SecretKind.NoPassword, response.Secret.Kind);
    }
}
