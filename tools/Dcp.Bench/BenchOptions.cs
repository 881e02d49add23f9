using System.Text.Json.Serialization;

namespace Dcp.Bench;

/// <summary>The poolers, workloads and number of rounds of a benchmark.</summary>
internal sealed record BenchOptions
{
    internal const string Direct = "direct";
    internal const string PgBouncer = "pgbouncer";
    internal const string Dcp = "dcp";

    /// <summary>dcp with <c>tls_records = openssl</c>.</summary>
    internal const string DcpWithOpenSsl = "dcp-openssl";

    /// <summary>Client counts. Each gets its own series of rounds.</summary>
    public IReadOnlyList<int> Clients { get; init; } = [];

    /// <summary>pgbench's <c>-M</c>: simple, extended, prepared.</summary>
    public IReadOnlyList<string> Modes { get; init; } = [];

    public IReadOnlyList<string> Targets { get; init; } = [];

    public int Rounds { get; init; }

    /// <summary>Duration of each run.</summary>
    public int Seconds { get; init; }

    /// <summary>The pool size: server connections per pooler.</summary>
    public int Pool { get; init; } = 1;

    /// <summary>pgbench's scale factor (<c>-s</c>), in units of 100,000 rows.</summary>
    public int Scale { get; init; }

    /// <summary>Workload names from <see cref="BenchWorkloads.Expand"/>. Each gets its own series.</summary>
    public IReadOnlyList<string> Works { get; init; } = [BenchWorkloads.Select];

    /// <summary>Milliseconds added to each round trip to the database; null for none.</summary>
    public int? Delay { get; init; }

    /// <summary>True if no workload needs pgbench or its tables.</summary>
    internal bool HasOnlyLogins => Works is [BenchWorkloads.Login];

    /// <summary>Opens a new connection for each transaction, to measure login overhead.</summary>
    public bool Connect { get; init; }

    /// <summary>Target rate in transactions per second (open loop); null for no limit.</summary>
    public int? Rate { get; init; }

    /// <summary>TLS between the clients and the pooler.</summary>
    public bool Tls { get; init; }

    /// <summary>TLS between PgBouncer or dcp and the database.</summary>
    public bool ServerTls { get; init; }

    /// <summary>Path of the PgBouncer executable; null for the installed one.</summary>
    public string? PgBouncerPath { get; init; }

    /// <summary>Additional poolers to compare.</summary>
    [JsonIgnore]
    public IReadOnlyList<PeerTemplate> Peers { get; init; } = [];

    /// <summary>
    /// The poolers' client authentication method: trust or scram-sha-256. CPU time spent on logins counts toward the
    /// pooler.
    /// </summary>
    public string Auth { get; init; } = "trust";

    /// <summary>Enables pgbench's per-transaction log for percentiles, which costs pgbench CPU time.</summary>
    public bool Latency { get; init; }
}
