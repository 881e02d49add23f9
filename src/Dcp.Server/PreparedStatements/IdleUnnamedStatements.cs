namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The large unnamed statements that have run, oldest first. The protocol lets a client run one again, but drivers send
/// the text each time. So only the most recent ones are kept. For one reactor.
/// </summary>
internal sealed class IdleUnnamedStatements(int maxBytes)
{
    private readonly LinkedList<ClientStatements> _clients = new();
    private long _bytes;

    internal void Add(LinkedListNode<ClientStatements> client)
    {
        while (_bytes + client.Value.UnnamedCapacity > maxBytes && _clients.First is { } oldest)
            oldest.Value.ShrinkUnnamed();
        _clients.AddLast(client);
        _bytes += client.Value.UnnamedCapacity;
    }

    internal void Remove(LinkedListNode<ClientStatements> client)
    {
        if (client.List is null)
            return;
        _clients.Remove(client);
        _bytes -= client.Value.UnnamedCapacity;
    }
}
