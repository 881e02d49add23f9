namespace Dcp.Lab.Drill;

/// <summary>The errors and timeouts that clients saw, by the step of the transaction that failed.</summary>
/// <param name="Commit">The client does not know whether these transactions committed.</param>
internal readonly record struct ClientErrors(int Connect = 0, int Begin = 0, int Statement = 0, int Commit = 0)
{
    /// <summary>The errors on established connections.</summary>
    internal int Requests => Begin + Aborted;

    /// <summary>The transactions that had begun and then failed.</summary>
    internal int Aborted => Statement + Commit;

    internal ClientErrors Add(ClientErrors other) =>
        new(Connect + other.Connect, Begin + other.Begin, Statement + other.Statement, Commit + other.Commit);
}
