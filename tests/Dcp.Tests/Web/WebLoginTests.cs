using Dcp.Server.Config;
using Dcp.Server.Web;
using Dcp.Tests.Config;

namespace Dcp.Tests.Web;

/// <summary>A login is valid until its password, role or token changes.</summary>
public sealed class WebLoginTests : IDisposable
{
    private const string UserLines =
        "user boss = operator\nuser anna = viewer secret\ntoken look = viewer 0123456789abcdef\n";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("boss", UserLines, "old", true)]
    [InlineData("boss", UserLines, "new", false)]
    [InlineData("boss", "user boss = viewer\n", "old", false)]
    [InlineData("boss", "user boss = operator other\n", "old", false)]
    [InlineData("anna", UserLines, "new", true)]
    [InlineData("anna", "user anna = viewer other\n", "old", false)]
    [InlineData("look", "\n\n" + UserLines, "new", true)]
    [InlineData("look", "user look = viewer 0123456789abcdef\n", "old", false)]
    [InlineData("look", "token look = viewer 0123456789abcdeg\n", "old", false)]
    public void A_login_ends_when_its_password_role_or_token_changes(
        string name,
        string users,
        string authFilePassword,
        bool staysValid
    )
    {
        var originalConfig = Load(UserLines, "old");
        var login = WebLogin.From(originalConfig, originalConfig.Web!.Users.Single(user => user.Name == name));

        Assert.True(login.IsValidIn(originalConfig));
        Assert.Equal(staysValid, login.IsValidIn(Load(users, authFilePassword)));
    }

    [Fact]
    public void Anonymous_sessions_end_when_a_login_becomes_required()
    {
        Assert.True(WebLogin.Anonymous.IsValidIn(Load("", "old")));
        Assert.False(WebLogin.Anonymous.IsValidIn(Load(UserLines, "old")));
        Assert.False(WebLogin.Anonymous.IsValidIn(Load("", "old") with { Web = null }));
    }

    private DcpConfig Load(string users, string authFilePassword)
    {
        var userlist = _folder.Write("users.txt", $"\"boss\" \"{authFilePassword}\"\n");
        var file = _folder.Write(
            "dcp.ini",
            $"[databases]\na = host=x\n[pgbouncer]\nlisten_addr = 127.0.0.1\nauth_file = {userlist}\n[web]\nlisten = 127.0.0.1:1\n{users}"
        );
        var (config, problems) = ConfigLoader.Load(file);
        Assert.True(config is not null, string.Join('\n', problems));
        return config;
    }
}
