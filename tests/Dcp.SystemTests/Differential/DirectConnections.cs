using System.Net;

namespace Dcp.SystemTests.Differential;

/// <summary>Connections that bypass dcp, reset and reused by clients with the same startup parameters.</summary>
internal sealed class DirectConnections(IPEndPoint address, string database, string user) : IDisposable
{
    private const int MaxIdleClients = 60;

    private readonly List<(string Startup, BlockingClient Client)> _idleClients = [];

    internal BlockingClient Open(KeyValuePair<string, string>[] startup) => new(address, database, user, startup);

    internal BlockingClient Rent(KeyValuePair<string, string>[] startup)
    {
        var key = string.Concat(startup);
        var position = _idleClients.FindLastIndex(idle => idle.Startup == key);
        if (position < 0)
            return Open(startup);

        var client = _idleClients[position].Client;
        _idleClients.RemoveAt(position);
        return client;
    }

    internal void Return(BlockingClient client, KeyValuePair<string, string>[] startup)
    {
        if (!client.IsOpen)
        {
            client.Dispose();
            return;
        }

        if (client.IsInTransaction)
            client.Execute("rollback");

        client.Execute("discard all");
        _idleClients.Add((string.Concat(startup), client));
        if (_idleClients.Count > MaxIdleClients)
        {
            _idleClients[0].Client.Dispose();
            _idleClients.RemoveAt(0);
        }
    }

    public void Dispose()
    {
        foreach (var (_, client) in _idleClients)
            client.Dispose();
    }
}
