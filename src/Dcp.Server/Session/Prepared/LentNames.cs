using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A query that uses prepared statements by the client's own names. The server has to prepare them under these names
/// first. If it could not, the client gets that error when the query uses the statement.
/// </summary>
internal sealed class LentNames : Rewording
{
    private byte[]? _withheld;

    internal override bool WriteError(Connection client, Request failed, ReadOnlySpan<byte> body)
    {
        if (!ErrorFields.TryParse(body, out var error))
            return Pass(client, body);
        if (failed == Request.Parse && !error!.IsFatal)
        {
            _withheld = body.ToArray();
            return false;
        }

        return Pass(
            client,
            _withheld is not null && error!.SqlState is SqlState.InvalidStatementName or SqlState.InFailedTransaction
                ? _withheld
                : body
        );
    }
}
