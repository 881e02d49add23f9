using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>Keeps the <see cref="FollowerGuard"/>'s result out of a response that the relay passes on.</summary>
internal sealed class GuardedResponse : ResponseRewriter
{
    private static readonly ErrorFields s_hasWritten = ErrorFields.Error(
        SqlState.SerializationFailure,
        "could not serialize access due to a concurrent change of the schema"
    );

    /// <summary>
    /// The read has succeeded, so all further results are the guard's. In a batch, the relay shows the read's tag to
    /// the rewriter of the next request, which is the guard's Execute.
    /// </summary>
    private bool _hasCompleted;

    internal void Reset() => _hasCompleted = false;

    internal override bool ShouldHide(BackendCode code, ReadOnlySpan<byte> body)
    {
        var isGuards = _hasCompleted && code is BackendCode.RowDescription or BackendCode.CommandComplete;
        _hasCompleted |= code == BackendCode.CommandComplete;
        return isGuards;
    }

    /// <summary>The client has got rows of a transaction that is rolled back, so only it can repeat that.</summary>
    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (!_hasCompleted || !ErrorFields.HasSqlState(body, "22012"))
            return ForwardError(client, body);

        BackendMessages.WriteErrorResponse(client, s_hasWritten);
        return true;
    }
}
