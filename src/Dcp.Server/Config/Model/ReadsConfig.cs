namespace Dcp.Server.Config;

/// <summary>The kinds of requests that go to a standby.</summary>
public enum ReadsMode
{
    /// <summary>None.</summary>
    Off,

    /// <summary>Transactions and sessions that are declared read-only.</summary>
    Declared,

    /// <summary>Also single statements that certainly only read.</summary>
    Statement,
}

/// <summary>The commits that a read on a standby has to see.</summary>
public enum ReadsConsistency
{
    /// <summary>Every commit that was confirmed before the read arrived.</summary>
    Strong,

    /// <summary>
    /// Commits of the same connection, or of the same dcp.session. Others may be missing for max_lag.
    /// </summary>
    Session,
}

/// <summary>The use of standbys by an entry of [databases].</summary>
public sealed record ReadsConfig
{
    public static readonly ReadsConfig None = new();

    /// <summary>Default of max_lag while reads go to standbys.</summary>
    private static readonly TimeSpan s_defaultMaxLag = TimeSpan.FromSeconds(1);

    public ReadsMode Mode { get; init; }

    /// <summary>The entry says <c>reads=off</c>, which suggests that some of its hosts are standbys.</summary>
    public bool IsExplicitlyOff { get; init; }

    /// <summary>Null for the default, which is strong, or session for CockroachDB's follower reads.</summary>
    public ReadsConsistency? Consistency { get; init; }

    /// <summary>Time for which a read waits for a standby to catch up, before it runs on the primary.</summary>
    public TimeSpan CatchUpTimeout { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The value of max_lag that applies.</summary>
    public TimeSpan EffectiveMaxLag => MaxLag ?? s_defaultMaxLag;

    /// <summary>
    /// Number of a pool's servers on the primary that may serve reads while no standby is available; null for half of
    /// them.
    /// </summary>
    public int? MaxServersOnPrimary { get; init; }

    /// <summary>Volatile functions that a standby may run.</summary>
    public NameList ReadFunctions { get; init; } = NameList.Empty;

    /// <summary>Functions that only the primary may run, whatever the catalog says about them.</summary>
    public NameList WriteFunctions { get; init; } = NameList.Empty;

    /// <summary>Maximum lag of a standby that gets clients. Null for the default of <see cref="Mode"/>.</summary>
    public TimeSpan? MaxLag { get; init; }

    /// <summary>Time between two measurements of the standbys' WAL positions.</summary>
    public TimeSpan LagInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Settings for measuring the lag of standbys; null if it is not measured.</summary>
    public LagConfig? LagMonitoring =>
        MaxLag is null && Mode == ReadsMode.Off
            ? null
            : new LagConfig(EffectiveMaxLag, LagInterval, Mode == ReadsMode.Off ? null : CatchUpTimeout);
}

/// <summary>Settings for measuring the lag of standbys.</summary>
/// <param name="MaxLag">Maximum lag of a standby that gets connections.</param>
/// <param name="PollInterval">Time between two queries.</param>
/// <param name="CatchUpTimeout">Time for which a read waits for a standby; null if the entry does not route
/// reads.</param>
public sealed record LagConfig(TimeSpan MaxLag, TimeSpan PollInterval, TimeSpan? CatchUpTimeout);
