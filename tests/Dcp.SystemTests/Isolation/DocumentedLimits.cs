namespace Dcp.SystemTests.Isolation;

/// <summary>
/// Session state that does not follow a client, according to docs/transaction-pooling.md. All other state does, and
/// none of it ever reaches another client.
/// </summary>
internal static class DocumentedLimits
{
    /// <summary>After their transaction, currval and lastval fail if another client has used the server.</summary>
    /// <param name="line">A line of an <see cref="ObservedSession"/> of the client's own session.</param>
    public static bool IsAllowedLoss(string line) => line.Split(" = error 55000: ") is ["lastval" or "currval", _];
}
