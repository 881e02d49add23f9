using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>A benchmark's database and the poolers in front of it.</summary>
internal sealed class BenchEnvironment : IAsyncDisposable
{
    private readonly BenchProcesses _processes = new();
    private readonly List<BenchTarget> _targets = [];
    private readonly DelayRelay? _relay;

    private BenchEnvironment(ScratchPostgres postgres, int? delayMs)
    {
        Postgres = postgres;
        _relay = delayMs is { } milliseconds ? new(postgres.Port, TimeSpan.FromMilliseconds(milliseconds)) : null;
    }

    public ScratchPostgres Postgres { get; }

    public IReadOnlyList<BenchTarget> Targets => _targets;

    /// <exception cref="BenchException">A pooler is missing or did not start.</exception>
    /// <exception cref="DatabaseUnavailableException">PostgreSQL is missing or did not start.</exception>
    public static async Task<BenchEnvironment> StartAsync(BenchOptions options, CancellationToken cancellation)
    {
        // Look for the executables first, because the database takes seconds to start.
        List<BenchProgram?> programs = [];
        foreach (var name in options.Targets)
            programs.Add(name == BenchOptions.Direct ? null : await Poolers.FindAsync(name, options, cancellation));
        foreach (var peer in options.Peers)
            programs.Add(await peer.ToProgramAsync(cancellation));

        BenchEnvironment environment = new(
            await ScratchPostgres.StartAsync(GetDatabaseOptions(options), cancellation),
            options.Delay
        );
        var port = environment._relay?.Port ?? environment.Postgres.Port;
        try
        {
            foreach (var program in programs)
            {
                environment._targets.Add(
                    program is null
                        ? new BenchTarget(BenchOptions.Direct, environment.Postgres.Version, port, null)
                        : await environment._processes.StartAsync(
                            program.Configure(options, environment.Postgres, port),
                            cancellation
                        )
                );
            }

            return environment;
        }
        catch
        {
            await environment.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        _relay?.Dispose();
        await Postgres.DisposeAsync();
    }

    private static ScratchPostgresOptions GetDatabaseOptions(BenchOptions options) =>
        new()
        {
            Durable = false,
            SharedBuffersMb = 128,
            MaxConnections =
                (options.Targets.Contains(BenchOptions.Direct) ? options.Clients.Max() : 0)
                + ((Math.Max(3, options.Targets.Count) + options.Peers.Count) * options.Pool)
                + 10,
            Files = options.ServerTls ? BenchCertificate.Create() : new Dictionary<string, string>(),
            Settings = options.ServerTls
                ? new Dictionary<string, string>
                {
                    ["ssl"] = "on",
                    ["ssl_key_file"] = $"../{BenchCertificate.KeyFile}",
                    ["ssl_cert_file"] = $"../{BenchCertificate.CertificateFile}",
                }
                : new Dictionary<string, string>(),
        };
}
