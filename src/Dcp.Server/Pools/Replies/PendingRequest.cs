using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// A request that a server has not answered yet, with its effects on prepared statements. They are undone if the server
/// rejects or skips the request.
/// </summary>
internal record struct PendingRequest
{
    internal Request Request { readonly get; set; }

    /// <summary>The request is dcp's own, so the client does not see the reply.</summary>
    internal bool IsHidden { get; init; }

    /// <summary>The server did not receive the request. dcp answers it when its turn comes.</summary>
    internal bool IsMade { get; init; }

    /// <summary>
    /// A Parse for a name that the client already uses. The server is asked for a duplicate too, so that the error is
    /// its own.
    /// </summary>
    internal bool IsDuplicate { get; init; }

    /// <summary>The server's statement that the request is about.</summary>
    internal Statement? Statement { get; init; }

    /// <summary>The server's copy that a Describe or Close is about.</summary>
    internal ServerStatement? Copy { get; init; }

    /// <summary>
    /// The client's name for the statement. Parse has added it, and Close has removed it; others only use it.
    /// </summary>
    internal ClientStatement? Named { get; init; }

    /// <summary>
    /// The owner and version of the unnamed statement, for a request about it. Version 0 if the request removes it.
    /// </summary>
    internal ClientStatements? UnnamedOf { get; init; }

    internal long UnnamedVersion { get; init; }

    /// <summary>
    /// The request may deallocate statements (DISCARD ALL, DEALLOCATE). Later requests have to wait for its result.
    /// </summary>
    internal bool TakesAll { get; init; }

    /// <summary>
    /// The request is a DEALLOCATE of <see cref="Named"/>, sent as one of <see cref="Statement"/>. Both are gone when
    /// it succeeds.
    /// </summary>
    internal bool IsDeallocation { get; init; }

    /// <summary>
    /// Translates the answer for the client, because the server received a different text. Null if the answer needs no
    /// change.
    /// </summary>
    internal Rewording? Rewording { get; init; }

    /// <summary>A Describe of the client's unnamed statement.</summary>
    internal bool IsOfUnnamed { get; init; }

    /// <summary>
    /// The request adds or removes a named statement, which may have to be undone until it is answered.
    /// </summary>
    internal readonly bool IsChange =>
        Request is Request.Parse or Request.Close && (Named is not null || Statement is not null);

    /// <summary>
    /// Undoes the effects of a request that failed, or was skipped after an earlier failure. Call this for the last
    /// request first.
    /// </summary>
    internal readonly void Undo(ServerStatements server)
    {
        switch (Request)
        {
            case Request.Parse when UnnamedOf is not null:
                server.DoubtUnnamed(UnnamedOf, UnnamedVersion);
                if (!IsHidden)
                    UnnamedOf.ForgetUnnamed(UnnamedVersion);
                break;
            case Request.Parse when !IsDuplicate:
                Named?.Owner.Remove(Named);
                if (Statement is not null && !IsMade)
                    server.Remove(Statement);
                break;
            case Request.Query:
                server.DoubtNoUnnamed();
                break;
            case Request.Close:
                if (UnnamedOf is not null)
                    server.DoubtNoUnnamed();
                if (Named is { IsGone: false })
                    Named.Owner.Add(Named);
                if (Statement is not null)
                    server.Restore(Statement, Copy);
                break;
        }
    }

    /// <summary>
    /// Applies the effects of this request again, because an earlier one has deallocated all statements.
    /// </summary>
    internal readonly void Redo(ServerStatements server)
    {
        switch (Request)
        {
            case Request.Parse when !IsDuplicate:
                if (Statement is not null && !IsMade)
                    server.Add(Statement);
                if (Named is null)
                    break;
                Named.IsGone = false;
                Named.Owner.Add(Named);
                break;
            case Request.Close:
                if (Statement is not null)
                    server.Remove(Statement);
                Named?.Owner.Remove(Named);
                break;
        }
    }

    /// <summary>The reply that dcp gives itself.</summary>
    internal readonly BackendCode Reply =>
        Request == Request.Parse ? BackendCode.ParseComplete : BackendCode.CloseComplete;
}
