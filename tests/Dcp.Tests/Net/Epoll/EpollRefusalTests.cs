using System.Net.Sockets;
using Dcp.Net.Epoll;
using Dcp.Net.Interop;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Epoll;

/// <summary>These tests provoke the kernel's refusals with files that are not sockets.</summary>
public sealed class EpollRefusalTests
{
    [Fact]
    public async Task Bytes_that_a_batch_cannot_write_are_left_for_a_plain_send()
    {
        await using var transport = EpollTransport.Start(1, TimeProvider.System, null);
        var reactor = (EpollReactor)transport.Reactors[0];
        using SendBatch batch = new();
        Assert.SkipUnless(batch.IsEnabled, "the kernel has no io_submit");
        TaskCompletionSource<int> unsentBytes = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() =>
        {
            List<EpollConnection> connections = [StartSend(), StartSend()];
            batch.Send(connections);
            unsentBytes.SetResult(connections.Sum(GetUnsentLength));
        });

        Assert.Equal(8, await unsentBytes.Task);
        Assert.False(batch.IsEnabled);

        // An eventfd rejects a write of four bytes.
        EpollConnection StartSend()
        {
            EpollConnection connection = new(reactor, Libc.EventFd(0, Libc.EventFdCloseOnExec), AddressFamily.Unix);
            connection.Write("ping"u8);
            connection.SendQueuedOutput();
            return connection;
        }

        static unsafe int GetUnsentLength(EpollConnection connection) =>
            connection.TryGetUnsent(out _, out var length) ? length : 0;
    }

    /// <summary>This happens beyond <c>fs.epoll.max_user_watches</c>.</summary>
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
