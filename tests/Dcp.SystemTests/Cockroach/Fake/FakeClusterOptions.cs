namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>Version and behavior of the fake.</summary>
public sealed record FakeClusterOptions
{
    public int NodeCount { get; init; } = 3;

    /// <summary>
    /// The version, in the format of <c>build.tag</c>. For its effects, see <see cref="FakeVersion"/>.
    /// </summary>
    public string Version { get; init; } = "v25.4.2";

    /// <summary>The HTTP port has TLS, as that of every cluster that was not started with --insecure.</summary>
    public bool IsSecure { get; init; }

    /// <summary>server.shutdown.initial_wait: not ready any more, and still taking connections.</summary>
    public TimeSpan InitialWait { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>server.shutdown.connections.timeout: no new connections; the old ones may end by themselves.</summary>
    public TimeSpan ConnectionsTimeout { get; init; }

    /// <summary>
    /// server.shutdown.transactions.timeout: a connection is closed as soon as it is in no transaction.
    /// </summary>
    public TimeSpan TransactionsTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The age of follower_read_timestamp(), which depends on cluster settings.</summary>
    public TimeSpan FollowerReadAge { get; init; } = TimeSpan.FromSeconds(4.8);

    /// <summary>The fraction of statements, 0 to 1, that fail with 40001 instead of being run.</summary>
    public double RetryErrorRate { get; init; }

    /// <summary>
    /// DISCARD ALL fails, as under default_transaction_use_follower_reads (cockroachdb/cockroach#124150). RESET ALL
    /// fails too, unless that setting is reset first, as dcp does.
    /// </summary>
    public bool FailsDiscardAll { get; init; }

    /// <summary>
    /// Maps each virtual cluster of <c>--cluster=NAME</c> to its database. If empty, the option selects no database.
    /// </summary>
    public IReadOnlyDictionary<string, string> Tenants { get; init; } = new Dictionary<string, string>();

    /// <summary>A table whose open schema changes block pg_class. In CockroachDB, those of any table do.</summary>
    public string? CatalogBlockingTable { get; init; }

    /// <summary>Sees each statement before its node runs it. The statement is rejected if this returns false.</summary>
    internal Func<FakeNode, string, bool> Admit { get; init; } = (_, _) => true;

    /// <summary>The locality of each node, in order. The last one also applies to all further nodes.</summary>
    public IReadOnlyList<string> Localities { get; init; } = ["region=eu-west1,zone=a"];
}
