using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A transaction block that its client believes to be open, although it was rolled back with its lost server. The
/// client has no server until its next request, which <see cref="TransactionRecovery"/> handles. Only with
/// retry_transactions, or after the request of a <see cref="MovedTransaction"/> was rejected.
/// </summary>
/// <param name="Status">The status that the client knows.</param>
/// <param name="Error">The error that is due unless a replay succeeds.</param>
/// <param name="CanReplay">All its requests are recorded, and may run again.</param>
internal sealed record LostTransaction(TransactionStatus Status, ErrorFields Error, bool CanReplay)
{
    /// <summary>The transaction after the client has had an error. Only a rollback succeeds from then on.</summary>
    internal LostTransaction AsFailed() => this with { Status = TransactionStatus.Failed, CanReplay = false };
}
