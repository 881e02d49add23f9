namespace Dcp.Server.Config;

/// <summary>The kind of database, where dcp treats it differently.</summary>
public enum Flavor
{
    /// <summary>dcp detects the product at server login. Decisions needed before that assume PostgreSQL.</summary>
    Auto,

    PostgreSql,

    /// <summary>
    /// dcp checks the readiness of the nodes, and the entry has other defaults (<see cref="CockroachDefaults"/>).
    /// </summary>
    CockroachDb,
}
