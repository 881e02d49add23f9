using System.Net;

namespace Dcp.SystemTests.Differential;

/// <summary>Connections that bypass dcp, reset and reused by clients with the same startup parameters.</summary>
internal sealed class DirectConnections(IPEndPoint address, string database, string user) : IDisposable
{
    private const int MaxIdle = 60;

    private readonly List<(string Startup, BlockingClient Client)> _idle = [];

    internal BlockingClient Open(KeyValuePair<string, string>[] startup) => new(address, database, user, startup);

    internal BlockingClient Rent(KeyValuePair<string, string>[] startup)
    {
        var key = string.Concat(startup);
        var position = _idle.FindLastIndex(idle => idle.Startup == key);
        if (position < 0)
            return Open(startup);

        var client = _idle[position].Client;
        _idle.RemoveAt(position);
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
        _idle.Add((string.Concat(startup), client));
        if (_idle.Count > MaxIdle)
        {
            _idle[0].Client.Dispose();
            _idle.RemoveAt(0);
        }
    }

    public void Dispose()
    {
        foreach (var (_, client) in _idle)
            client.Dispose();
    }
}
