using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>Learns the parameters and columns of prepared statements from the responses to Describe.</summary>
internal struct DescriptionReader
{
    /// <summary>The hash of the described parameters, while the description of the columns is still to come.</summary>
    private long _parameterHash;

    /// <summary>
    /// Records part of the response to a Describe, which is the oldest request: both client and server now know this
    /// result.
    /// </summary>
    /// <param name="body">Empty if it is too long to be read.</param>
    internal void Read(
        in PendingRequest request,
        BackendCode code,
        ReadOnlySpan<byte> body,
        ServerStatements serverStatements,
        ClientStatements? clientStatements
    )
    {
        if (code == BackendCode.ParameterDescription)
        {
            _parameterHash = ResultShape.FromParameters(body);
            if (request.ServerStatement is { } serverCopy && !body.SequenceEqual(serverCopy.ParameterTypes))
                serverCopy.ParameterTypes = body.ToArray();
            else if (request is { ServerStatement: null, ClientStatement: { } statementInView })
                statementInView.ParameterTypes = body.ToArray();
            return;
        }

        // A portal has no parameters, and its description applies to one execution only.
        if (code is not (BackendCode.RowDescription or BackendCode.NoData) || _parameterHash == ResultShape.Unknown)
            return;
        var hasUserType = false;
        var shape =
            code == BackendCode.NoData
                ? _parameterHash
                : ResultShape.WithColumns(_parameterHash, body, out hasUserType);
        _parameterHash = ResultShape.Unknown;

        request.ServerStatement?.ShapeHash = shape;
        request.ServerStatement?.HasUserTypeColumn = hasUserType;
        if (request.ClientStatement is { } clientStatement)
            (clientStatement.ShapeHash, clientStatement.ParameterTypes) = (
                shape,
                request.ServerStatement?.ParameterTypes ?? clientStatement.ParameterTypes
            );
        if (!request.DescribesUnnamed)
            return;
        serverStatements.UnnamedShapeHash = shape;
        if (!request.IsInternal && clientStatements is not null)
            clientStatements.UnnamedShapeHash = shape;
    }
}
