using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Takeover;
using Dcp.Simulation;
using Dcp.Tests.Config;
using Microsoft.Extensions.Logging;

namespace Dcp.Tests.Takeover;

public sealed class TakeoverSenderTests
{
    /// <summary>A sending thread that started only with the handover would find its queue disposed.</summary>
    [Fact]
    public async Task A_shutdown_just_as_the_handover_begins_waits_for_the_sending_thread()
    {
        PausingLog log = new("another process is taking over");
        var config = ConfigLoader.LoadText("[pgbouncer]\nlisten_addr = 10.0.0.9\nunix_socket_dir =", "t.ini").Config!;
        await using Pooler pooler = new(config, new MemoryTransport(), log);
        var (oldEnd, newEnd) = Connect();
        using TransferLink newProcess = new(newEnd);
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TakeoverSender sender = new(pooler.Host, oldEnd.DetachDescriptor(), _ => ended.SetResult(), () => { })
        {
            OnOrphaned = () => { },
        };
        sender.Start([], []);
        newProcess.Send(TransferKind.Go, []);
        await log.Paused.Task;

        sender.Exporter.ForwardCancel(7, [1, 2, 3, 4]);
        await sender.FinishAsync();
        sender.Dispose();
        log.Resume.Set();
        await ended.Task;

        List<TransferKind> received = [];
        while (newProcess.Receive() is { } message)
            received.Add(message.Kind);
        Assert.Equal([TransferKind.Hello, TransferKind.Ready, TransferKind.Cancel], received);
    }

    private static (DescriptorChannel, DescriptorChannel) Connect()
    {
        using TempFolder folder = new();
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(folder["socket"]));
        listener.Listen();
        Socket client = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        client.Connect(listener.LocalEndPoint!);
        return (DescriptorChannel.FromSocket(client), DescriptorChannel.FromSocket(listener.Accept()));
    }

    /// <summary>Stops the thread that logs a certain line.</summary>
    private sealed class PausingLog(string line) : ILogger
    {
        internal TaskCompletionSource Paused { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal AutoResetEvent Resume { get; } = new(false);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (formatter(state, exception) != line)
                return;
            Paused.SetResult();
            Resume.WaitOne();
        }
    }
}
