using System.Text.Json.Serialization;

namespace Dcp.Bench;

/// <summary>Poolers, loads and number of rounds of a comparison.</summary>
internal sealed record BenchOptions
{
    internal const string Direct = "direct";
    internal const string PgBouncer = "pgbouncer";
    internal const string Dcp = "dcp";

    /// <summary>dcp with <c>tls_records = openssl</c>.</summary>
    internal const string DcpByOpenSsl = "dcp-openssl";

    /// <summary>Numbers of clients; each is a series of rounds of its own.</summary>
    public IReadOnlyList<int> Clients { get; init; } = [];

    /// <summary>pgbench's <c>-M</c>: simple, extended, prepared.</summary>
    public IReadOnlyList<string> Modes { get; init; } = [];

    public IReadOnlyList<string> Targets { get; init; } = [];

    public int Rounds { get; init; }

    /// <summary>Length of one run.</summary>
    public int Seconds { get; init; }

    /// <summary>Server connections of each pooler.</summary>
    public int Pool { get; init; } = 1;

    /// <summary>pgbench's <c>-s</c>: 100,000 rows each.</summary>
    public int Scale { get; init; }

    /// <summary>Kinds of transactions, from <see cref="BenchWork.Expand"/>; each has its own series.</summary>
    public IReadOnlyList<string> Works { get; init; } = [BenchWork.Select];

    /// <summary>Milliseconds added to each round trip to the database; null for none.</summary>
    public int? Delay { get; init; }

    /// <summary>No work needs pgbench or its tables.</summary>
    internal bool HasOnlyLogins => Works is [BenchWork.Login];

    /// <summary>A new connection for each transaction, so that logins are measured.</summary>
    public bool Connect { get; init; }

    /// <summary>
    /// Transactions a second that are begun whatever the answers do (open loop); null for as many as can be.
    /// </summary>
    public int? Rate { get; init; }

    /// <summary>TLS between the clients and the pooler.</summary>
    public bool Tls { get; init; }

    /// <summary>TLS between PgBouncer or dcp and the database.</summary>
    public bool ServerTls { get; init; }

    /// <summary>The program to measure as PgBouncer; null for the one that is installed.</summary>
    public string? PgBouncerPath { get; init; }

    /// <summary>Further poolers.</summary>
    [JsonIgnore]
    public IReadOnlyList<PeerTemplate> Peers { get; init; } = [];

    /// <summary>
    /// Authentication of clients at the poolers: trust or scram-sha-256. A login's CPU time counts as the pooler's.
    /// </summary>
    public string Auth { get; init; } = "trust";

    /// <summary>Log each transaction with pgbench, for percentiles; this costs pgbench CPU time.</summary>
    public bool Latency { get; init; }
}
