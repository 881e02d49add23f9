using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// A request that a server has not answered yet, with its effects on prepared statements. The effects are undone if the
/// server rejects or skips the request.
/// </summary>
internal record struct PendingRequest
{
    internal RequestKind Kind { readonly get; set; }

    /// <summary>The request is dcp's own, so the client does not see the reply.</summary>
    internal bool IsInternal { readonly get; set; }

    internal Placement Placement { readonly get; set; }

    /// <summary>The server did not receive the request. dcp answers it when its turn comes.</summary>
    internal bool IsSynthetic { get; init; }

    /// <summary>
    /// A Parse for a name that the client already uses. dcp sends the server a duplicate too, so that the client gets
    /// the server's own error.
    /// </summary>
    internal bool IsDuplicate { get; init; }

    /// <summary>The server's statement that the request is about.</summary>
    internal Statement? Statement { get; init; }

    /// <summary>The server statement that a Describe or Close is about.</summary>
    internal ServerStatement? ServerStatement { get; init; }

    /// <summary>
    /// The client's name for the statement. Parse has added it, and Close has removed it; others only use it.
    /// </summary>
    internal ClientStatement? ClientStatement { get; init; }

    /// <summary>
    /// The owner and version of the unnamed statement, for a request about it. Version 0 if the request removes it.
    /// </summary>
    internal ClientStatements? UnnamedOwner { get; init; }

    internal long UnnamedVersion { get; init; }

    /// <summary>
    /// The request may deallocate statements (DISCARD ALL, DEALLOCATE), or show that SQL has taken a name. Later
    /// requests have to wait for its result.
    /// </summary>
    internal bool MayDeallocate { get; init; }

    /// <summary>Called for each DEALLOCATE of one name in the request that succeeds.</summary>
    internal Action? OnDeallocated { get; init; }

    /// <summary>
    /// Translates the response for the client, because the server received a different text. Null if the response needs
    /// no change.
    /// </summary>
    internal ResponseRewriter? ResponseRewriter { readonly get; set; }

    /// <summary>A Describe of the client's unnamed statement.</summary>
    internal bool DescribesUnnamed { get; init; }

    /// <summary>
    /// The request adds or removes a named statement, which may have to be undone until it is answered.
    /// </summary>
    internal readonly bool ChangesStatement =>
        Kind is RequestKind.Parse or RequestKind.Close && (ClientStatement is not null || Statement is not null);

    /// <summary>
    /// Undoes the effects of a request that failed, or was skipped after an earlier failure. Call this for the last
    /// request first.
    /// </summary>
    internal readonly void Undo(ServerStatements serverStatements)
    {
        switch (Kind)
        {
            case RequestKind.Parse when UnnamedOwner is not null:
                serverStatements.InvalidateUnnamed(UnnamedOwner, UnnamedVersion);
                if (!IsInternal)
                    UnnamedOwner.ClearUnnamed(UnnamedVersion);
                break;
            case RequestKind.Parse when !IsDuplicate:
                ClientStatement?.Owner.Remove(ClientStatement);
                if (Statement is not null && !IsSynthetic)
                    serverStatements.Remove(Statement);
                break;
            case RequestKind.Query:
                serverStatements.OnUnnamedCloseFailed();
                break;
            case RequestKind.Close:
                if (UnnamedOwner is not null)
                    serverStatements.OnUnnamedCloseFailed();
                if (ClientStatement is { IsDeallocated: false })
                    ClientStatement.Owner.Add(ClientStatement);
                if (Statement is not null)
                    serverStatements.Restore(Statement, ServerStatement);
                break;
        }
    }

    /// <summary>
    /// Applies the effects of this request again, because an earlier one has deallocated all statements.
    /// </summary>
    internal readonly void Redo(ServerStatements serverStatements)
    {
        switch (Kind)
        {
            case RequestKind.Parse when !IsDuplicate:
                if (Statement is not null && !IsSynthetic)
                    serverStatements.Add(Statement);
                if (ClientStatement is null)
                    break;
                ClientStatement.IsDeallocated = false;
                ClientStatement.Owner.Add(ClientStatement);
                break;
            case RequestKind.Close:
                if (Statement is not null)
                    serverStatements.Remove(Statement);
                ClientStatement?.Owner.Remove(ClientStatement);
                break;
        }
    }

    /// <summary>The reply that dcp gives itself.</summary>
    internal readonly BackendCode SyntheticReply =>
        Kind == RequestKind.Parse ? BackendCode.ParseComplete : BackendCode.CloseComplete;

    /// <summary>The query that the request belongs to; null if it belongs to none.</summary>
    internal readonly AppendedQuery? Appended => Placement >= Placement.After ? (AppendedQuery?)ResponseRewriter : null;

    internal readonly bool IsAwaitedAppendix => Placement == Placement.After && ResponseRewriter is not null;

    /// <summary>Gives up an <see cref="AppendedQuery"/> before a further request. False for others.</summary>
    internal bool TryAbandon()
    {
        if (Placement != Placement.After || ResponseRewriter is not AppendedQuery query)
            return false;
        Placement = Placement.Between;
        query.Abandon();
        return true;
    }
}
