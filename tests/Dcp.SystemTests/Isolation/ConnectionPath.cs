namespace Dcp.SystemTests.Isolation;

/// <summary>
/// The path between client and database. <c>DCP_ISOLATION_THROUGH</c> replaces transaction pooling by <c>session</c>
/// (session pooling) or <c>database</c> (a direct connection), with which every test must pass too. This validates the
/// tests themselves.
/// </summary>
internal static class ConnectionPath
{
    public static string PoolMode { get; } =
        Environment.GetEnvironmentVariable("DCP_ISOLATION_THROUGH") ?? "transaction";

    public static bool IsDirect => PoolMode == "database";

    /// <summary>
    /// The size of a pool whose clients are to share their servers. In session pooling there is nothing to share.
    /// </summary>
    public static int GetPoolSize(int sharedSize) => PoolMode == "session" ? 20 : sharedSize;

    /// <summary>Skips a test that only applies to transaction pooling.</summary>
    public static void SkipUnlessServersAreShared() =>
        Assert.SkipUnless(PoolMode == "transaction", "This is about servers that are shared.");
}
