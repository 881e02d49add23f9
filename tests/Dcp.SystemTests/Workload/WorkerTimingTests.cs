using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Workload.Running;

namespace Dcp.SystemTests.Workload;

/// <summary>The load generator adds no delays of its own to a result.</summary>
public sealed class WorkerTimingTests(PostgresFixture postgres)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_run_ends_with_its_last_request_even_if_the_runner_is_late()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "ledger");
        StallingClock clock = new();

        var run = await new WorkloadRunner(clock).RunAsync(
            CreateOptions(uri) with
            {
                Iterations = 80,
            },
            clock,
            Cancellation
        );

        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        Assert.Equal(
            "80",
            await admin.ScalarAsync(
                $"select count(*) from dcp_ledger where '{run.EndTime:O}' between written_at and now()"
            )
        );
    }

    [Fact]
    public async Task Lost_clients_reconnect_without_waiting_for_each_other()
    {
        var (database, _) = await WorkloadDatabase.CreateAsync(postgres, "ledger");
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        using CancellationTokenSource outage = new();
        using CancellationTokenSource stop = new();
        var attempts = 0;
        await using LoopbackServer relay = new(RelayAsync);
        var uri = $"{FlightsFixture.GetUri(relay.Port, database)}&connect_timeout=600";
        var running = new WorkloadRunner(TimeProvider.System).RunAsync(CreateOptions(uri), null, stop.Token);
        try
        {
            await Eventually.EqualAsync("4", () => admin.ScalarAsync("select count(distinct client) from dcp_ledger"));

            await outage.CancelAsync();

            await Eventually.TrueAsync(() => Volatile.Read(ref attempts) == 4);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        // During the outage, no login gets an answer.
        async Task RelayAsync(Socket client, CancellationToken end)
        {
            await using NetworkStream stream = new(client);
            if (outage.IsCancellationRequested)
            {
                Interlocked.Increment(ref attempts);
                await stream.CopyToAsync(Stream.Null, end);
                return;
            }

            using TcpClient server = new();
            await server.ConnectAsync(IPAddress.Loopback, postgres.Port, end);
            await Task.WhenAny(
                stream.CopyToAsync(server.GetStream(), outage.Token),
                server.GetStream().CopyToAsync(stream, outage.Token)
            );
        }
    }

    private static RunOptions CreateOptions(string uri) =>
        new()
        {
            Workload = "ledger",
            Uri = uri,
            Connections = 4,
            MaxConcurrentOpens = 1,
            Launcher = new InProcessLauncher(),
        };

    /// <summary>Jumps by an hour during the run, as if the runner had been stopped for that long.</summary>
    private sealed class StallingClock : TimeProvider, IProgress<RunProgress>
    {
        private bool _hasStalled;

        public void Report(RunProgress value) => _hasStalled |= value.Phase == RunPhase.Running;

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(_hasStalled ? 1 : 0);
    }
}
