using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Tests.Config;

namespace Dcp.Tests.Hosting;

public sealed class SocketMemoryCheckTests : IDisposable
{
    private readonly TempFolder _root = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Each_remedy_in_the_warning_ends_it()
    {
        Write("proc/self/cgroup", "0::/");
        Write("sys/fs/cgroup/memory.max", $"{512 << 20}");

        Assert.Equal(
            "dcp.ini:2: warning: 5000 waiting clients with large requests can hold 625 MB in socket buffers, and get "
                + "dcp killed at its memory limit of 512 MB; raise the limit to 1875 MB, or set "
                + "max_client_conn = 1365, or tcp_socket_buffer = 17408, which slows large transfers",
            Check(clients: 5000)
        );
        Assert.Null(Check(clients: 1365));
        Assert.NotNull(Check(clients: 1366));
        Assert.Null(Check(clients: 5000, buffer: 17408));
        Assert.NotNull(Check(clients: 5000, buffer: 18432));
        Write("sys/fs/cgroup/memory.max", $"{1875 << 20}");
        Assert.Null(Check(clients: 5000));
    }

    [Fact]
    public void The_lowest_limit_counts_and_a_tiny_buffer_is_not_advised()
    {
        Write("proc/self/cgroup", "1:net_cls:/\n0::/a/b/c");
        Write("sys/fs/cgroup/a/b/c/memory.max", "max");
        Write("sys/fs/cgroup/a/b/memory.max", $"{96 << 20}");
        Write("sys/fs/cgroup/a/memory.max", $"{512 << 20}");

        Assert.Matches("limit of 96 MB;.* max_client_conn = 256$", Check(clients: 5000));
    }

    [Theory]
    [InlineData("0::/", "max")]
    [InlineData("4:memory:/", "1000000")]
    [InlineData("", "")]
    public void There_is_no_warning_without_a_limit_that_counts_sockets(string group, string limit)
    {
        Write("proc/self/cgroup", group);
        Write("sys/fs/cgroup/memory.max", limit);

        Assert.Null(Check(clients: 100_000));
    }

    private string? Check(int clients, int buffer = 0)
    {
        var text = $"[pgbouncer]\nmax_client_conn = {clients}\ntcp_socket_buffer = {buffer}\nauth_type = any";
        var config = ConfigLoader.LoadText(text, "dcp.ini").Config!;
        return SocketMemoryCheck.Check(config, "dcp.ini", _root.Path).SingleOrDefault()?.ToString();
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root[path])!);
        _root.Write(path, $"{text}\n");
    }
}
