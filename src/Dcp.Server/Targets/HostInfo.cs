using System.Globalization;

namespace Dcp.Server.Targets;

/// <summary>The information that a host of a database has reported about itself.</summary>
/// <param name="Timeline">The timeline of a primary. Each promotion begins a new one with a higher number. 0 if
/// unknown.</param>
/// <param name="SystemId">The identifier that a primary shares with its standbys and copies; null if unknown.</param>
internal readonly record struct HostInfo(TargetRole Role, uint Timeline = 0, string? SystemId = null)
{
    /// <summary>
    /// Asks a primary for its timeline and system. Any user may call these functions in PostgreSQL 14 to 18. They read
    /// memory and one small file.
    /// </summary>
    internal const string TimelineSql =
        "SELECT pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), system_identifier::text "
        + "FROM pg_catalog.pg_control_system()";

    /// <summary>The name of a WAL file begins with its timeline, in eight hexadecimal digits.</summary>
    private const int TimelineDigits = 8;

    /// <summary>The information of a primary, from its response to <see cref="TimelineSql"/>.</summary>
    internal static HostInfo FromPrimary(TargetRole role, string? walFile, string? systemId) =>
        walFile is { Length: >= TimelineDigits }
        && uint.TryParse(
            walFile.AsSpan(0, TimelineDigits),
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture,
            out var timeline
        )
            ? new HostInfo(role, timeline, systemId)
            : new HostInfo(role);
}
