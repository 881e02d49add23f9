using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Simulation;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Targets;

public sealed class ResolverTests : IAsyncDisposable
{
    private readonly MemoryTransport _network = new(new MemorySettings());
    private readonly LogLines _logLines = new();
    private readonly PoolerLog _log;
    private TaskCompletionSource<IPAddress[]> _dnsResponse = new();
    private int _lookupCount;

    public ResolverTests() => _log = new PoolerLog(_logLines, () => new LogSwitches(true, true, true));

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task A_target_without_a_host_has_no_address()
    {
        Assert.Empty(await CreateResolver().ResolveAsync(new Target("", 5432)));
        Assert.Equal(0, _lookupCount);
    }

    [Fact]
    public async Task Concurrent_callers_share_one_lookup()
    {
        var resolver = CreateResolver();
        var first = resolver.ResolveAsync(new Target("db.example.org", 1)).AsTask();
        var second = resolver.ResolveAsync(new Target("db.example.org", 2)).AsTask();
        Assert.Equal(1, _lookupCount);

        _dnsResponse.SetResult([IPAddress.Loopback]);

        Assert.Equal("127.0.0.1:1", $"{Assert.Single(await first)}");
        Assert.Equal("127.0.0.1:2", $"{Assert.Single(await second)}");
    }

    [Fact]
    public async Task A_name_server_that_does_not_answer_is_reported_once_and_not_waited_for_forever()
    {
        var resolver = CreateResolver();
        var first = resolver.ResolveAsync(new Target("db.example.org", 1)).AsTask();
        _network.Advance(TimeSpan.FromSeconds(7));
        Assert.Empty(await first);
        var second = resolver.ResolveAsync(new Target("db.example.org", 1)).AsTask();
        _network.Advance(TimeSpan.FromSeconds(2));
        Assert.Empty(await second);
        Assert.Equal(1, _lookupCount);
        Assert.Single(_logLines.Lines, line =>
            line.Contains("db.example.org does not resolve: no response from DNS", StringComparison.Ordinal)
        );
        Assert.Equal(1, _log.Problems.GetActiveCount(ProblemKind.Dns));

        _dnsResponse.SetResult([IPAddress.Loopback]);

        Assert.Single(await resolver.ResolveAsync(new Target("db.example.org", 1)));
        Assert.Equal(0, _log.Problems.GetActiveCount(ProblemKind.Dns));
    }

    [Fact]
    public async Task The_reason_for_a_failed_lookup_is_logged()
    {
        _dnsResponse.SetException(new SocketException((int)SocketError.HostNotFound));

        Assert.Empty(await CreateResolver().ResolveAsync(new Target("db.example.org", 1)));
        Assert.Single(_logLines.Lines, line =>
            line.Contains("the host name db.example.org does not resolve: ", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_overlong_host_name_does_not_resolve()
    {
        Resolver resolver = new(_network.Clock, () => TimeSpan.FromSeconds(15), log: _log);

        Assert.Empty(await resolver.ResolveAsync(new Target(new string('a', 300), 1)));
        Assert.Equal(1, _log.Problems.GetActiveCount(ProblemKind.Dns));
    }

    private Resolver CreateResolver() =>
        new(
            _network.Clock,
            () => TimeSpan.FromSeconds(15),
            _ =>
            {
                _lookupCount++;
                return _dnsResponse.Task;
            },
            _log
        );
}
