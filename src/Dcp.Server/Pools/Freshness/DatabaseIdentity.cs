using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>The database behind an entry, as IDENTIFY reports it.</summary>
/// <param name="Timeline">0 if the host refuses to tell.</param>
/// <param name="Role">A <see cref="TargetRole.Label"/>.</param>
/// <param name="StartTime">Tells two promoted copies apart, which have everything else in common.</param>
internal sealed record DatabaseIdentity(string SystemId, string Oid, string Timeline, string Role, string StartTime)
{
    internal bool IsStandby => Role == new TargetRole(InRecovery: true, ReadOnly: true).Label;

    internal bool IsWritable => Role == new TargetRole(InRecovery: false, ReadOnly: false).Label;

    /// <summary>Equal for a database and its physical copies.</summary>
    internal (string SystemId, string Oid) Lineage => (SystemId, Oid);

    /// <summary>Equal until the database is replaced or a copy is promoted.</summary>
    internal (string SystemId, string Oid, string Timeline) Branch => (SystemId, Oid, Timeline);

    /// <summary>Equal as long as connections stay valid.</summary>
    internal (string Oid, string StartTime) Server => (Oid, StartTime);

    internal string[] ToCells() => [SystemId, Oid, Timeline, Role, StartTime];

    /// <summary>Null if the cells are empty.</summary>
    internal static DatabaseIdentity? FromCells(string[] cells) =>
        cells is [{ Length: > 0 } systemId, var oid, var timeline, var role, var startTime]
            ? new(systemId, oid, timeline, role, startTime)
            : null;

    public override string ToString() => $"{Role}, system {SystemId}, OID {Oid}, timeline {Timeline}";
}
