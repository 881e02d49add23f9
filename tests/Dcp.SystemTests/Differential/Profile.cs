using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Differential;

/// <summary>A configuration of dcp and the database that sends requests along another path.</summary>
internal sealed record Profile(string Name)
{
    private const string RoundRobin = "server_round_robin";

    /// <summary>On PostgreSQL. Most take their server connections in turn, so that every transaction moves.</summary>
    internal static Profile[] All { get; } =
    [
        new("default") { Settings = [(PoolerConfig.Reactors, "3")], AlwaysSwitchesServer = false },
        new("moves"),
        new("defaults") { Setup = Schema.Defaults },
        new("retries") { Entry = "retry_transactions=1", Settings = [("retry_serialization", "1")] },
        new("reset-query")
        {
            Settings = [("server_reset_query", "SELECT pg_advisory_unlock_all()"), ("server_reset_query_always", "1")],
            Setup = Schema.DefaultRole,
        },
        new("superuser") { User = Users.Admin, Settings = [(PoolerConfig.AuditDelay, "0")] },
        new("clean-always") { Settings = [("server_clean_always", "1")], Setup = Schema.Defaults + Schema.DefaultRole },
        new("reads") { Entry = "reads=statement check_user=postgres retry_transactions=1", HasStandby = true },
        new("pin") { Settings = [("transaction_state", "pin")], Setup = Schema.Defaults },
        new("session") { Settings = [("pool_mode", "session")], Setup = Schema.Defaults },
        new("login-trigger") { Setup = Schema.LoginTrigger, MinVersion = 17 },
    ];

    /// <summary>Further keys of the database entry.</summary>
    internal string Entry { get; init; } = "";

    internal (string Name, string Value)[] Settings { get; init; } = [];

    /// <summary>SQL to run in each database, with <c>{0}</c> for its name.</summary>
    internal string Setup { get; init; } = "";

    internal string User { get; init; } = Users.Trust;

    internal bool AlwaysSwitchesServer { get; init; } = true;

    internal bool HasStandby { get; init; }

    /// <summary>Privileges on settings exist from PostgreSQL 15.</summary>
    internal int MinVersion { get; init; } = 15;

    /// <summary>PostgreSQL's major version.</summary>
    internal int Version { get; init; }

    /// <summary>The version of the fake that both connections go through. Null for PostgreSQL.</summary>
    internal string? Cockroach { get; init; }

    internal bool HasLoginTrigger => Setup == Schema.LoginTrigger;

    internal bool IsSessionPooling => Settings.Contains(("pool_mode", "session"));

    internal IEnumerable<(string Name, string Value)> AllSettings =>
        AlwaysSwitchesServer ? Settings.Append((RoundRobin, "1")) : Settings;
}
