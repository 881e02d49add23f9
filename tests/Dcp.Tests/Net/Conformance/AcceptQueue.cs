using System.Threading.Channels;
using Dcp.Net;

namespace Dcp.Tests.Net.Conformance;

/// <summary>Accepted connections in the order of their arrival, to be taken by a test.</summary>
public sealed class AcceptQueue
{
    private readonly Channel<Connection> _channel = Channel.CreateUnbounded<Connection>();

    public void Add(Connection connection) => Assert.True(_channel.Writer.TryWrite(connection));

    public async Task<Connection> TakeAsync()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(1));
        return await _channel.Reader.ReadAsync(timeout.Token);
    }
}
