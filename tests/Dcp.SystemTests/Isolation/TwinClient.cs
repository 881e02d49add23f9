namespace Dcp.SystemTests.Isolation;

/// <summary>
/// One client with two connections: through the pooler, and directly to its own server. Both get the same statements.
/// </summary>
/// <param name="recycleDirect">Takes the direct connection when the client has gone.</param>
internal sealed class TwinClient(RawClient pooled, RawClient direct, Action<RawClient> recycleDirect) : IAsyncDisposable
{
    private static readonly Request s_rollback = Request.Query("rollback");
    private static readonly Request s_discardAll = Request.Query("discard all");

    private ObservedSession? _expectedSession;

    public RawClient Pooled => pooled;

    public RawClient Direct => direct;

    /// <summary>The client's statements, for error messages.</summary>
    public List<string> Trace { get; } = [];

    /// <summary>
    /// Sends a request on both connections. Returns the difference between the responses, or an empty string.
    /// </summary>
    public async Task<string> SendToBothAsync(Request request)
    {
        _expectedSession = null;
        Trace.Add(request.Description);
        var pooledResponseTask = pooled.QueryAsync(request);
        var (directResponse, pooledResponse) = (await direct.QueryAsync(request), await pooledResponseTask);
        return directResponse.SequenceEqual(pooledResponse)
            ? ""
            : $"    expected: {string.Join(", ", directResponse)}\n    seen:     {string.Join(", ", pooledResponse)}";
    }

    /// <summary>The state that the client must see. Read once after each change.</summary>
    public async Task<ObservedSession> GetExpectedSessionAsync(int customNameCount) =>
        _expectedSession ??= await ObservedSession.CaptureAsync(direct, customNameCount);

    /// <summary>
    /// Ends the connection through the pooler. The direct one is kept for other cases and reset by PostgreSQL to its
    /// state after the login, because opening a new one takes many times as long as a case.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        pooled.Dispose();
        if (direct.IsInTransaction)
            await direct.QueryAsync(s_rollback);
        if ((await direct.QueryAsync(s_discardAll)).Count == 0)
            recycleDirect(direct);
        else
            direct.Dispose();
    }
}
