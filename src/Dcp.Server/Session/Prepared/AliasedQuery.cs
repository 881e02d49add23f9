using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A query that uses prepared statements by the client's own names. The server has to prepare them under these names
/// first. If it could not, the client gets that error when the query uses the statement.
/// </summary>
internal sealed class AliasedQuery : ResponseRewriter
{
    private byte[]? _parseError;

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (!ErrorFields.TryParse(body, out var error))
            return ForwardError(client, body);
        if (failedRequest == RequestKind.Parse && !error!.IsFatal)
        {
            _parseError = body.ToArray();
            return false;
        }

        return ForwardError(
            client,
            _parseError is not null && error!.SqlState is SqlState.InvalidStatementName or SqlState.InFailedTransaction
                ? _parseError
                : body
        );
    }
}
