namespace Dcp.Server.Config;

/// <summary>The release of PgBouncer whose configuration files, console and login messages dcp supports.</summary>
internal static class PgBouncerVersion
{
    internal const string Number = "1.26.1";

    /// <summary>
    /// The version text for monitoring programs, which look for PgBouncer's name and number to choose their columns.
    /// The space and the dot are needed too: most programs read the number up to a space, and pgbouncer_fdw reads it up
    /// to the third dot.
    /// </summary>
    /// <param name="dcpVersion">The name and version of dcp.</param>
    internal static string Format(string dcpVersion) => $"PgBouncer {Number} . {dcpVersion}";
}
