namespace Dcp.Server.Pools;

/// <summary>
/// The reads of waiting clients that a server has received behind another client's read. Those *followers* are in no
/// queue, and their requests are not in the server's <see cref="ReplyQueue"/> yet. On the server's reactor.
/// </summary>
internal interface IReadPipeline
{
    /// <summary>Takes the next client of the queue as a follower, if it can be one. Under the pool's lock.</summary>
    bool TryAdd(Waiter client);

    /// <summary>Ends a follower's wait. Its response is dropped.</summary>
    void Withdraw(Waiter follower);

    /// <summary>Returns the followers to the front of the queue, in their order.</summary>
    void RecallFollowers();

    /// <summary>Recalls the followers, and leaves their responses to a server that must be closed.</summary>
    void Abandon();
}
