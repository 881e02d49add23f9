using System.Net.Sockets;
using Dcp.Simulation;
using Dcp.Tests.Config;

namespace Dcp.Tests.Simulation;

/// <summary>Logins that depend on the client's operating system user.</summary>
public sealed class UnixSocketLoginTests : IDisposable
{
    private const uint Root = 0;
    private const uint Stranger = 3_999_999;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("peer", Root, "root", true)]
    [InlineData("peer", Root, "alice", false)]
    [InlineData("peer", Stranger, "root", false)]
    [InlineData("peer map=staff", Root, "alice", true)]
    [InlineData("peer map=staff", Root, "root", false)]
    [InlineData("peer map=staff", Root, "unlisted", false)]
    [InlineData("peer map=staff", Stranger, "alice", false)]
    public async Task Peer_admits_only_the_user_that_the_system_user_stands_for(
        string method,
        uint userId,
        string user,
        bool isAdmitted
    )
    {
        await using var world = Start(method);

        Assert.Equal(isAdmitted ? null : "28000", LogIn(world, userId, user, "app").FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(Root, "pgbouncer", "pgbouncer", true)]
    [InlineData(Stranger, "pgbouncer", "pgbouncer", false)]
    [InlineData(Root, "alice", "pgbouncer", false)]
    [InlineData(Root, "pgbouncer", "app", false)]
    public async Task Only_the_owner_s_console_login_skips_the_rules(
        uint userId,
        string user,
        string database,
        bool isAdmitted
    )
    {
        await using var world = Start("reject");

        Assert.Equal(isAdmitted ? null : "28000", LogIn(world, userId, user, database).FatalError?.SqlState);
        world.AssertClean();
    }

    private static SimClient LogIn(World world, uint userId, string user, string database)
    {
        world.Network.PeerCredentials = (userId, ProcessId: 1);
        SimClient? client = null;
        MemoryTransport.RunInContext(world.Network.TestReactor, () => _ = OpenAsync());
        world.Run();
        client!.LogIn(user, database, World.Password);

        // The name of a system user is looked up on another thread.
        Assert.True(SpinWait.SpinUntil(HasEnded, TimeSpan.FromMinutes(1)));
        Assert.Equal(client.FatalError is null, client.IsLoggedIn);
        return client;

        async Task OpenAsync() =>
            client = await world.ConnectAsync(new UnixDomainSocketEndPoint("/run/dcp/.s.PGSQL.6432"));

        bool HasEnded()
        {
            world.Run();
            return client.IsLoggedIn || client.IsClosed;
        }
    }

    private World Start(string method) =>
        World.Start(
            new WorldOptions
            {
                Settings = $"""
                unix_socket_dir = /run/dcp
                auth_type = hba
                auth_hba_file = {_folder.Write("hba.conf", $"local all all {method}")}
                auth_ident_file = {_folder.Write("ident.conf", "staff root alice\nstaff root unlisted")}
                """,
                Userlist = new() { ["root"] = World.Password, ["alice"] = World.Password },
            }
        );
}
