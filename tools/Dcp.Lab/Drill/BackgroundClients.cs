using System.Net.Sockets;
using Dcp.Client;
using Dcp.Wire;

namespace Dcp.Lab.Drill;

/// <summary>
/// The other applications of a production lab: workers that keep the pool full, idle listeners, a leader with an
/// advisory lock, and a migration. Each reconnects after any error. Any thread.
/// </summary>
internal sealed class BackgroundClients(SimpleQuerySettings poolerSettings, TimeProvider clock)
{
    /// <summary>Enough to take every server connection.</summary>
    private const int GroupSize = ProductionSetup.ConnectionLimit;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly List<GapTimer> _successes = [];

    /// <summary>Runs until its connection fails, and calls <paramref name="onServed"/> for each success.</summary>
    private delegate Task Application(
        SimpleQueryClient client,
        Stream stream,
        Action onServed,
        CancellationToken cancellation
    );

    /// <summary>The timestamp since which every client has been served; 0 if one never was.</summary>
    internal long AllServedAt => _successes.Min(timer => timer.LastSuccessAt);

    internal Task RunAsync(CancellationToken cancellation)
    {
        Application[] applications =
        [
            .. Enumerable.Repeat(Repeat(() => "select pg_sleep(0.1)", TimeSpan.Zero), GroupSize),
            .. Enumerable.Repeat<Application>(ListenAsync, GroupSize),
            Repeat(() => "select pg_advisory_lock(1); notify jobs", s_pause),
            Repeat(CreateMigration, s_pause),
        ];
        return Task.WhenAll(applications.Select(application => RunClientAsync(application, cancellation)));
    }

    private static string CreateMigration() =>
        $"alter table tenant{1 + Random.Shared.Next(ProductionSetup.SchemaCount)}.orders alter id set default 0";

    private Application Repeat(Func<string> getSql, TimeSpan pause) =>
        async (client, _, onServed, cancellation) =>
        {
            while (true)
            {
                await client.QueryAsync(getSql(), cancellation);
                onServed();
                await Task.Delay(pause, clock, cancellation);
            }
        };

    /// <summary>Sends nothing after LISTEN, because a request would give dcp a chance to repair the session.</summary>
    private static async Task ListenAsync(
        SimpleQueryClient client,
        Stream stream,
        Action onServed,
        CancellationToken cancellation
    )
    {
        await client.QueryAsync("listen jobs", cancellation);
        var buffer = new byte[4096];
        while (await stream.ReadAsync(buffer, cancellation) > 0 && buffer[0] == (byte)BackendCode.NotificationResponse)
            onServed();
    }

    private async Task RunClientAsync(Application application, CancellationToken cancellation)
    {
        GapTimer successes = new(clock);
        _successes.Add(successes);
        while (true)
        {
            using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeoutSource.CancelAfter(s_timeout);
            try
            {
                using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(poolerSettings.EndPoint, timeoutSource.Token);
                await using NetworkStream stream = new(socket);
                using var client = await SimpleQueryClient.LogInAsync(stream, poolerSettings, timeoutSource.Token);
                await application(client, stream, OnServed, timeoutSource.Token);
            }
            catch (Exception e) when (TransactionProbe.IsFailure(e))
            {
                // The drill only requires that this client is served again.
            }

            await Task.Delay(s_pause, clock, cancellation);

            void OnServed()
            {
                successes.RecordSuccess();
                timeoutSource.CancelAfter(s_timeout);
            }
        }
    }
}
