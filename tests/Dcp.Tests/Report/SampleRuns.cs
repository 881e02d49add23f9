using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Report;

/// <summary>Invented run results with realistic values.</summary>
internal static class SampleRuns
{
    private static readonly string[] TimedOperations = ["__cycle__", "status"];
    private static readonly DateTimeOffset RunStartTime = new(2026, 3, 14, 9, 26, 53, TimeSpan.Zero);

    public static RunResult Direct() => Create("direct", 1, sessions: 512, seconds: 100);

    public static RunResult Managed() =>
        Create("managed", 0.42, sessions: 8, seconds: 80) with
        {
            PoolWait = new PoolWait(812_345, 40_960, 412),
        };

    /// <summary>Rounds of one target, which differ by a factor; each later than the last.</summary>
    public static IEnumerable<RunResult> Rounds(string target, params IEnumerable<double> factors) =>
        factors.Select(
            (latencyFactor, index) =>
                Create(target, latencyFactor, sessions: 8, seconds: (int)(100 * latencyFactor)) with
                {
                    RunName = $"flights.{target}.{index + 1}",
                    StartTime = RunStartTime.AddMinutes(10 * index),
                    EndTime = RunStartTime.AddMinutes(10 * index).AddSeconds(100 * latencyFactor),
                }
        );

    /// <summary>Returns the run with CockroachDB's version and metrics.</summary>
    public static RunResult Cockroach(RunResult run) =>
        run with
        {
            ServerVersion = "CockroachDB v25.2.1",
            Samples =
            [
                .. from second in Enumerable.Range(0, (int)(run.EndTime - run.StartTime).TotalSeconds)
                let wave = 1 + (0.1 * Math.Sin(second / 3.0))
                select new MetricSample(second + 0.4, CockroachMetrics.ToDictionary(metric => metric, _ => 40 * wave)),
            ],
        };

    public static OperationResult CreateOperation(string id, double mean) =>
        new(id, 512, 8192, mean, mean * 0.92, mean * 1.8, mean * 2.1, mean * 2.7, mean * 5, "");

    private static string[] CockroachMetrics =>
        [
            MetricKeys.Queries,
            MetricKeys.ServiceP50,
            MetricKeys.ServiceP99,
            MetricKeys.DatabaseCpu,
            MetricKeys.DatabaseMemory,
            MetricKeys.DiskReads,
            MetricKeys.DiskWrites,
            MetricKeys.OpenSessions,
            MetricKeys.NewSessions,
            MetricKeys.OpenTransactions,
            MetricKeys.Contention,
            MetricKeys.KvP50,
            MetricKeys.KvP99,
            MetricKeys.SqlMemory,
            MetricKeys.WalSyncP99,
            MetricKeys.CommitP50,
            MetricKeys.CommitP99,
            MetricKeys.SlotsExhausted,
            MetricKeys.TokensExhausted,
            MetricKeys.AdmissionWaitP99,
            MetricKeys.SchedulingP50,
            MetricKeys.SchedulingP99,
        ];

    private static RunResult Create(string target, double latencyFactor, int sessions, int seconds) =>
        new()
        {
            RunName = $"flights.{target}",
            Target = target,
            Workload = "flights",
            Uri = "postgresql://pgb@127.0.0.1:5432/defaultdb",
            ServerVersion = "PostgreSQL 15.18",
            Arguments = new Dictionary<string, string> { ["batch_size"] = "64", ["delay"] = "100" },
            Options = new Dictionary<string, string> { ["iterations"] = "8192" },
            Workers = 4,
            Connections = 512,
            StartTime = RunStartTime,
            EndTime = RunStartTime.AddSeconds(seconds),
            Operations =
            [
                CreateOperation("__cycle__", 2741.8 * latencyFactor),
                CreateOperation("inventory", 1010 * latencyFactor),
                CreateOperation("price", 330.2 * latencyFactor),
                CreateOperation("schedule", 137.5 * latencyFactor),
                CreateOperation("status", 1252.6 * latencyFactor),
            ],
            Connect = CreateOperation("__connect__", 210 * latencyFactor),
            Errors = [],
            Retries = 0,
            Reconnects = 0,
            Timeline =
            [
                .. from second in Enumerable.Range(0, seconds)
                from id in TimedOperations
                let wave = 1 + (0.3 * Math.Sin(second / 5.0)) + (second % 7 * 0.02)
                let mean = (id == "status" ? 1252 : 2741) * latencyFactor * wave
                select new TimelinePoint(
                    second,
                    id,
                    (int)(90 / wave / latencyFactor),
                    mean * 0.9,
                    mean * 2,
                    mean * 2.6,
                    mean * 4
                ),
            ],
            Statements =
            [
                new StatementActivity(
                    "UPDATE flight_status SET status = $1 WHERE flight_id = ANY($2)",
                    7373,
                    120_000 * latencyFactor / 0.42,
                    471_872,
                    900
                ),
                new StatementActivity(
                    "SELECT flight_id FROM flights LIMIT $1 OFFSET $2",
                    8192,
                    48_000 * latencyFactor / 0.42,
                    524_288,
                    null
                ),
            ],
            Samples =
            [
                .. from second in Enumerable.Range(0, seconds)
                let wave = 1 + (0.1 * Math.Sin(second / 3.0))
                select new MetricSample(second + 0.4, CreateMetricValues(target, latencyFactor, sessions, wave)),
            ],
        };

    private static Dictionary<string, double> CreateMetricValues(
        string target,
        double latencyFactor,
        int sessions,
        double wave
    )
    {
        Dictionary<string, double> values = new()
        {
            [MetricKeys.Transactions] = 380 * wave / latencyFactor,
            [MetricKeys.OpenSessions] = sessions,
            [MetricKeys.ActiveSessions] = sessions * 0.8 * wave,
            [MetricKeys.WaitingForLock] = sessions * 0.4 * wave,
            [MetricKeys.DatabaseCpu] = 70 * wave,
            [MetricKeys.DatabaseMemory] = 180 + (sessions * 3.2),
            [MetricKeys.GeneratorCpu] = 12 * wave,
            [MetricKeys.Queries] = 760 * wave / latencyFactor,
            [MetricKeys.StatementMean] = 30 * latencyFactor * wave,
            [MetricKeys.OpenTransactions] = sessions * 0.7 * wave,
            [MetricKeys.IdleInTransaction] = sessions * 0.1 * wave,
            [MetricKeys.NewSessions] = latencyFactor * wave,
            [MetricKeys.DiskReads] = 40 * wave,
            [MetricKeys.BlockReads] = 90 * wave,
            [MetricKeys.DiskWrites] = 250 * wave,
            [MetricKeys.BlockWrites] = 130 * wave,
            [MetricKeys.SessionWrites] = 3 * wave,
            [MetricKeys.WaitsLwLock] = sessions * 0.2 * wave,
            [MetricKeys.WaitsLock] = sessions * 0.4 * wave,
            [MetricKeys.WaitsIo] = sessions * 0.1 * wave,
            [MetricKeys.WaitsNone] = sessions * 0.1 * wave,
            [MetricKeys.TemporaryFiles] = 0.2 * wave,
            [MetricKeys.BlockReadTime] = 0.3 * wave,
            [MetricKeys.WalSyncTime] = 6 * wave,
            [MetricKeys.WaitingForCommit] = 9 * wave,
            [MetricKeys.SessionsBeyondCores] = sessions * 0.7 * wave,
            [MetricKeys.RunQueue] = sessions * 0.3 * wave,
            [MetricKeys.SchedulingMean] = 4 * latencyFactor * wave,
        };
        if (target == "managed")
        {
            values[MetricKeys.PoolerCpu] = 6 * wave;
            values[MetricKeys.PoolerMemory] = 31;
            values[MetricKeys.PoolerClientsActive] = 8;
            values[MetricKeys.PoolerClientsWaiting] = 300 * wave;
        }

        return values;
    }
}
