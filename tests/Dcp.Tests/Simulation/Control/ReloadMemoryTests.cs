using Dcp.Server.Config;

namespace Dcp.Tests.Simulation;

/// <summary>A reload is refused if its additions do not fit into the heap, and only then.</summary>
public sealed class ReloadMemoryTests
{
    [Theory]
    [InlineData(7000, 1)]
    [InlineData(1, 90_000)]
    public async Task Additions_that_do_not_fit_leave_the_running_configuration(int entryCount, int userCount)
    {
        await using var world = World.Start(Create(1, 1));
        world.Pools.Memory.Limit = 100 << 20;
        var client = world.Login("alice", "d0");

        var problem = Assert.Single(world.Reload(Create(entryCount, userCount))!);

        Assert.Equal(ProblemSeverity.Error, problem.Severity);
        Assert.Matches(@"more than the 6\d MB that are free .* of the heap's 100 MB in use; raise the", problem.Text);
        Assert.Single(world.Pools.Registry.Databases);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Null(world.Reload(Create(200, 200)));
    }

    [Fact]
    public async Task Reloads_in_quick_succession_count_together()
    {
        await using var world = World.Start(Create(1, 1));
        world.Pools.Memory.Limit = 10 << 20;

        Assert.Null(world.Reload(Create(300, 1)));
        Assert.NotNull(world.Reload(Create(600, 1)));
    }

    [Fact]
    public async Task A_full_heap_allows_removals_and_small_changes()
    {
        await using var world = World.Start(Create(200, 5000));
        world.Pools.Memory.Limit = world.Pools.Memory.OtherBytes = 100 << 20;
        var secret = world.Pools.Registry.Config.Secrets.Find("u1");

        Assert.Null(world.Reload(Create(200, 5000)));
        Assert.Null(world.Reload(Create(210, 5010)));
        Assert.Null(world.Reload(Create(100, 4000)));

        Assert.Same(secret, world.Pools.Registry.Config.Secrets.Find("u1"));
        Assert.NotNull(world.Reload(Create(100, 4000, password: "changed")));
    }

    [Theory]
    [InlineData("auth_file", "\"u{0}\" \"secret\"")]
    [InlineData("auth_hba_file", "host all /^u{0}$ all trust")]
    [InlineData("auth_ident_file", "staff /^u{0}$ alice")]
    public async Task A_file_that_does_not_fit_is_refused_by_SET_and_by_a_reload(string setting, string line)
    {
        var directory = Directory.CreateTempSubdirectory("dcp-test-reload-");
        try
        {
            string Write(string name, int count)
            {
                var path = Path.Combine(directory.FullName, name);
                File.WriteAllLines(
                    path,
                    Enumerable.Range(0, count).Select(i => line.Replace("{0}", $"{i}", StringComparison.Ordinal))
                );
                return path;
            }

            var settings = $"admin_users = alice\nauth_hba_file = {Write("empty", 0)}";
            await using var world = World.Start(settings);
            world.Pools.Memory.Limit = 10 << 20;
            var (admin, running, large) = (
                world.Login("alice", "pgbouncer"),
                world.Pools.Registry.Config,
                Write("large", 10_000)
            );

            var error = admin.Execute($"SET {setting} = '{large}'").Error;

            Assert.Contains("MB that are free", error?.Detail, StringComparison.Ordinal);
            Assert.NotNull(world.Reload(new WorldOptions { Settings = $"{settings}\n{setting} = {large}" }));
            Assert.Same(running, world.Pools.Registry.Config);
            Assert.Null(admin.Execute($"SET {setting} = '{Write("small", 10)}'").Error);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static WorldOptions Create(int entryCount, int userCount, string password = "secret") =>
        new()
        {
            Databases = string.Join('\n', Enumerable.Range(0, entryCount).Select(i => $"d{i} = host=10.0.0.1")),
            Userlist = Enumerable
                .Range(0, userCount)
                .Select(i => KeyValuePair.Create($"u{i}", password))
                .Concat(new WorldOptions().Userlist)
                .ToDictionary(),
        };
}
