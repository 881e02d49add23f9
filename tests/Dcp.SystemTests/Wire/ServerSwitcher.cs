using Dcp.Wire;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// Two clients that keep one of a pool's two servers, in turn, so that the third client gets the other one each time.
/// They leave unnamed statements of their own behind.
/// </summary>
internal sealed class ServerSwitcher : IDisposable
{
    private readonly WireClient[] _clients;
    private int _holderIndex;

    private ServerSwitcher(params WireClient[] clients) => _clients = clients;

    internal static async Task<ServerSwitcher> StartAsync(int port, string database)
    {
        ServerSwitcher switcher = new(
            await WireClient.LogInAsync(port, database),
            await WireClient.LogInAsync(port, database)
        );
        await switcher.HoldServerAsync(switcher._clients[0]);
        return switcher;
    }

    /// <summary>Occupies the free server and releases the other one.</summary>
    internal async Task SwitchAsync()
    {
        await HoldServerAsync(_clients[1 - _holderIndex]);
        await _clients[_holderIndex].SendMessagesAsync(Send.Query("commit"));
        await _clients[_holderIndex].ReadUntilAsync(BackendCode.ReadyForQuery, 1);
        _holderIndex = 1 - _holderIndex;
    }

    public void Dispose()
    {
        foreach (var client in _clients)
            client.Dispose();
    }

    private async Task HoldServerAsync(WireClient client)
    {
        await client.SendMessagesAsync(Send.Query("begin"), Send.Parse("", "select 'not yours'"), Send.Sync);
        await client.ReadUntilAsync(BackendCode.ReadyForQuery, 2);
    }
}
