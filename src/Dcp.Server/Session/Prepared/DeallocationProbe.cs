using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;

namespace Dcp.Server.Session;

/// <summary>
/// Finds out whether unknown code has deallocated a server's statements. Simply assuming so would parse them all again,
/// which changes constants such as 'now'.
/// </summary>
internal static class DeallocationProbe
{
    /// <summary>
    /// Asks a server that is in sync for its oldest statement. If that one still exists, so do all others.
    /// </summary>
    internal static async Task RunAsync(ServerConnection server, Statement oldestStatement)
    {
        var result = await ServerQuery.QueryAsync(
            server,
            "SELECT name FROM pg_catalog.pg_prepared_statements "
                + $"WHERE name OPERATOR(pg_catalog.=) '{Encoding.ASCII.GetString(oldestStatement.ServerName)}'"
        );
        if (result.Rows.Count == 0)
            server.Statements.Invalidate();
    }
}
