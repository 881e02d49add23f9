using System.Net.Sockets;
using Dcp.Net.Epoll;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Epoll;

/// <summary>
/// Registering with epoll fails beyond <c>fs.epoll.max_user_watches</c>. These tests provoke a failure with a file that
/// epoll cannot watch.
/// </summary>
public sealed class EpollRefusalTests
{
    [Fact]
    public async Task A_connection_that_the_kernel_does_not_watch_is_broken_and_the_reactor_continues()
    {
        await using var transport = EpollTransport.Start(1, TimeProvider.System, null);
        var reactor = (EpollReactor)transport.Reactors[0];

        // epoll watches no device that is always ready. The connection closes the descriptor.
        using var device = File.OpenHandle("/dev/null");
        var descriptor = (int)device.DangerousGetHandle();
        device.SetHandleAsInvalid();
        TaskCompletionSource<SocketError> reportedError = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() => _ = RunAsync());

        Assert.Equal(SocketError.AccessDenied, await reportedError.Task);

        async Task RunAsync()
        {
            EpollConnection connection = new(reactor, descriptor, AddressFamily.InterNetwork);
            var activity = ConnectionScripts.AttachSignal(connection);
            connection.EnsureReceiving();
            await ConnectionScripts.DrainAsync(connection, activity);
            reportedError.SetResult(connection.Error);
            connection.Abort();
        }
    }
}
