using System.Diagnostics;
using Dcp.Workload.Database;
using Dcp.Workload.Sampling;

namespace Dcp.Bench;

/// <summary>Runs pgbench against the scratch database, directly or through a pooler.</summary>
internal sealed class Pgbench(ScratchPostgres postgres, BenchOptions options, CancellationToken cancellation)
{
    private static readonly int s_maxThreads = Math.Min(new ProcFiles().CountCores(), 4);

    private readonly LoginClients _loginClients = new(postgres, options.Tls);

    /// <summary>Creates everything that the scripts need.</summary>
    /// <exception cref="BenchException">pgbench failed.</exception>
    public async Task InitializeAsync()
    {
        if (options.HasOnlyLogins)
            return;
        await RunAsync(postgres.Port, tls: false, "-i", "-q", "-s", $"{options.Scale}");
        using PgbenchFiles files = new();
        var scriptPath = Path.Combine(files.Directory, "prepare.sql");
        foreach (var sql in options.Works.Select(BenchWorkloads.GetSetupSql).OfType<string>())
        {
            await File.WriteAllTextAsync(scriptPath, sql, cancellation);
            await RunAsync(postgres.Port, tls: false, "-n", "-t", "1", "-f", scriptPath);
        }
    }

    /// <summary>Runs the workload once.</summary>
    /// <exception cref="BenchException">pgbench or a login failed.</exception>
    public async Task<BenchSample> RunAsync(
        BenchTarget target,
        string workload,
        string mode,
        int clients,
        int seconds,
        bool logsLatency
    )
    {
        using PgbenchFiles files = new();
        var (cpuBefore, databaseCpuBefore) = (
            target.ReadCpuMicroseconds(),
            BenchTarget.ReadTreeCpuMicroseconds(postgres.Pid)
        );
        var report =
            workload == BenchWorkloads.Login
                ? await _loginClients.RunAsync(target, clients, seconds, cancellation)
                : PgbenchOutput.Parse(
                    await RunScriptAsync(target, workload, mode, clients, seconds, logsLatency, files)
                );
        var cpu = target.ReadCpuMicroseconds() - cpuBefore;
        var databaseCpu = BenchTarget.ReadTreeCpuMicroseconds(postgres.Pid) - databaseCpuBefore;

        // pgbench reports no rate if no transaction completed.
        if (report is null)
            throw new BenchException($"no transactions completed in {seconds} s");
        var percentiles = logsLatency ? files.ReadLatencies() : null;
        return new BenchSample(
            report.Transactions,
            report.Failed,
            report.TransactionsPerSecond,
            report.LatencyAverage,
            target.Pid is null ? null : cpu / report.Transactions,
            percentiles?.P50,
            percentiles?.P99,
            percentiles?.Max,
            databaseCpu / report.Transactions
        );
    }

    private async Task<string> RunScriptAsync(
        BenchTarget target,
        string workload,
        string mode,
        int clients,
        int seconds,
        bool logsLatency,
        PgbenchFiles files
    )
    {
        List<string> arguments =
        [
            .. await BenchWorkloads.CreateArgumentsAsync(workload, options.Scale, files.Directory, cancellation),
        ];
        var threads = Math.Min(clients, s_maxThreads);
        arguments.AddRange($"-n -M {mode} -c {clients} -j {threads} -T {seconds}".Split(' '));
        if (options.Connect)
            arguments.Add("-C");
        if (options.Rate is { } rate)
            arguments.AddRange(["-R", $"{rate}"]);
        if (logsLatency)
            arguments.AddRange(["-l", $"--log-prefix={files.LogPrefix}"]);

        // Direct connections to the database do not use TLS.
        return await RunAsync(target.Port, options.Tls && target.Pid is not null, arguments);
    }

    /// <returns>pgbench's output.</returns>
    private async Task<string> RunAsync(int port, bool tls, params IEnumerable<string> arguments)
    {
        ProcessStartInfo info = new(
            Path.Combine(postgres.ProgramDirectory, "pgbench"),
            [.. arguments, "-h", postgres.Host, "-p", $"{port}", "-U", postgres.User, postgres.Database]
        );
        info.Environment["PGPASSWORD"] = postgres.UserPassword;
        info.Environment["PGSSLMODE"] = tls ? "require" : "disable";
        var (exitCode, output, error) = await ExternalProgram.RunAsync(info, cancellation);
        return exitCode == 0 ? output : throw new BenchException(SummarizeError(error));
    }

    private static string SummarizeError(string error)
    {
        var lines = error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return lines.FirstOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase))
            ?? lines.LastOrDefault()
            ?? "pgbench failed with no error message";
    }
}
