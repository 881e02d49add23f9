using System.Text;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// The state of the catalogue that a copy was made from. It lets the database confirm the copy for a thirtieth of the
/// cost of asking what is new if nothing was written on its host, and otherwise for a fifth. On the server's reactor.
/// </summary>
/// <param name="source">The server that the copy was read on.</param>
/// <param name="snapshot">The answer to <see cref="SchemaQuestion.Snapshot"/>.</param>
/// <param name="checksum">The checksum in the answer to <see cref="SchemaQuestion.Checksum"/>.</param>
internal sealed class CatalogueVersion(ServerConnection source, string? snapshot, long checksum)
{
    /// <summary>Planning the query takes twice as long as running it, so servers keep it prepared.</summary>
    private static readonly Statement s_checksum = new(
        "catalog",
        null,
        0,
        [.. Encoding.UTF8.GetBytes(SchemaQuestion.Checksum), 0, 0, 0]
    );

    private static readonly string s_execute = $"EXECUTE {Quote.Name(Encoding.ASCII.GetString(s_checksum.ServerName))}";

    /// <summary>The copy includes the built-in functions of this version.</summary>
    private readonly string? _serverVersion = source.WelcomeValue("server_version");

    /// <summary>A snapshot is only compared on its own server. The host of another may have restarted.</summary>
    private long _serverId = source.Id;
    private string? _snapshot = snapshot;

    /// <summary>The snapshot had changed the last time, so it is not worth a query of its own.</summary>
    private bool _isHostBusy;

    /// <summary>False if the catalogue has changed, or if the server does not tell.</summary>
    internal async Task<bool> IsCurrentAsync(ServerConnection server)
    {
        if (server.WelcomeValue("server_version") != _serverVersion)
            return false;

        var mayBeQuiet = _snapshot is not null && !_isHostBusy && server.Id == _serverId;
        if (mayBeQuiet && (await ServerQuery.AskAsync(server, SchemaQuestion.Snapshot)).Value == _snapshot)
            return true;

        if (!server.IsUsable)
            return false;

        var isPrepared = server.Statements.Use(s_checksum);
        var sql = SchemaQuestion.Begin + (isPrepared ? s_execute : SchemaQuestion.Checksum);
        var answer = await CatalogueReader.AskAsync(server, sql);

        // A function may have deallocated it.
        if (answer.Error?.SqlState == SqlState.InvalidStatementName)
            server.Statements.Remove(s_checksum);

        if (answer is not { Error: null, Rows: [[var now, var sum]] } || SchemaQuestion.Number(sum) != checksum)
            return false;

        (_isHostBusy, _snapshot, _serverId) = (now != _snapshot, now, server.Id);

        // Parse has no lock_timeout, so it follows a successful query. It does not displace a client's statement.
        if (!isPrepared && server.IsUsable && server.Statements.Count < server.Pool.Settings.MaxPreparedStatements)
            await ServerQuery.PrepareAsync(server, s_checksum);

        return true;
    }
}
