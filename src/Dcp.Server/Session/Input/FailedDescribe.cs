using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Completes the response to a client's Describe if a request that dcp sent in its place fails. PostgreSQL describes a
/// statement's parameters before it finds that the statement is no longer valid.
/// </summary>
internal sealed class FailedDescribe(byte[] parameterTypes, ResponseRewriter? inner) : ResponseRewriter
{
    /// <summary>Returns <paramref name="inner"/> for any other message, or if the parameters are unknown.</summary>
    internal static ResponseRewriter? WrapIfDescribe(
        FrontendCode type,
        ClientStatement? statement,
        ResponseRewriter? inner = null
    ) =>
        type == FrontendCode.Describe && statement is { ParameterTypes: { Length: > 0 } types }
            ? new FailedDescribe(types, inner)
            : inner;

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (ErrorFields.TryParse(body, out var error) && error!.SqlState != SqlState.InFailedTransaction)
            WriteMessage(client, BackendCode.ParameterDescription, parameterTypes);

        return inner?.WriteError(client, failedRequest, body) ?? ForwardError(client, body);
    }
}
