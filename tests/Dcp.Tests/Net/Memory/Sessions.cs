using Dcp.Net;

namespace Dcp.Tests.Net.Memory;

/// <summary>Small sessions, written as the pooler's are: async methods that wait on a signal.</summary>
internal static class Sessions
{
    /// <summary>
    /// Echoes the input, pausing while the output is congested, until the peer ends.
    /// </summary>
    internal static async Task EchoAsync(Connection connection)
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        while (true)
        {
            if (connection.IsCongested && connection.Error == 0)
            {
                await signal.WaitAsync();
                continue;
            }

            if (!connection.Input.IsEmpty)
            {
                connection.Write(connection.Input);
                connection.Consume(connection.Input.Length);
                connection.Flush();
                continue;
            }

            if (!connection.IsAlive)
                break;
            await signal.WaitAsync();
        }

        connection.Close();
    }

    internal static void Echo(Connection connection) => _ = EchoAsync(connection);

    /// <summary>Asserts that no buffer block is rented and no connection is open.</summary>
    internal static void AssertNothingLeft(Transport transport)
    {
        Assert.Equal(0, transport.Reactors.Sum(reactor => reactor.BlockPool.RentedCount));
        Assert.Equal(0, transport.Reactors.Sum(reactor => reactor.ConnectionCount));
    }
}
