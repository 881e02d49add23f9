using Dcp.Server.Admin;
using Dcp.Server.Takeover;

namespace Dcp.Server.Hosting;

/// <content>The takeover of another process, or by another process.</content>
internal sealed partial class Pooler
{
    private TakeoverSender? _takeoverSender;
    private bool _isHandingOver;

    /// <inheritdoc/>
    public bool IsSupervised { get; set; }

    /// <inheritdoc/>
    public bool IsHandingOver => _isHandingOver;

    /// <inheritdoc/>
    public bool HasHandedOver { get; private set; }

    /// <inheritdoc/>
    public OldProcess? OldProcess
    {
        get => field is { HasExited: false } ? field : null;
        private set;
    }

    /// <summary>Completes when new connections, such as the operator's next command, reach only this process.</summary>
    internal Task AcceptingTask { get; private set; } = Task.CompletedTask;

    /// <summary>Applies the old process's restrictions, and then begins to receive its clients.</summary>
    internal async Task TakeOverAsync(ITakeoverReceiver takeover, PidFile pidFile)
    {
        await takeover.State.ApplyAsync(Host.Pools, Frontends);
        if (takeover.OldProcess is { } oldProcess)
            await oldProcess.ShareLimitsAsync(Host.Pools);
        _activator.OpenForcedUserPools();
        TaskCompletionSource accepting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        (OldProcess, AcceptingTask) = (takeover.OldProcess, accepting.Task);
        takeover.Begin(Host, () => BeginAccepting(takeover.OldProcess, accepting), pidFile.Rewrite);
        pidFile.Keep();
    }

    /// <summary>
    /// The process to be taken over still listens on the same sockets. It accepts the clients until
    /// <see cref="BeginAccepting"/>. If this process fails, the sockets and their files must stay.
    /// </summary>
    internal bool SharesSockets { private get; set; }

    /// <summary>Begins to accept clients, because the other process has stopped. Any thread.</summary>
    private void BeginAccepting(OldProcess? oldProcess, TaskCompletionSource accepting)
    {
        _cluster?.TakeOver(oldProcess?.ClusterShares ?? []);
        foreach (var listener in _clientListeners.All.Concat(_extraListeners.All))
            listener.Start();
        Log.Note("takeover: accepting clients");
        accepting.SetResult();
    }

    /// <inheritdoc/>
    public bool TryBeginHandover() => Interlocked.Exchange(ref _isHandingOver, true) is false;

    /// <inheritdoc/>
    public void HandOver(int channelDescriptor)
    {
        if (channelDescriptor >= 0)
            _ = Log.WatchAsync(HandOverAsync(channelDescriptor), "takeover");
        else
            _isHandingOver = false;
    }

    private async Task HandOverAsync(int channelDescriptor)
    {
        // The new process needs these addresses to start completely.
        await Web.StopAsync();
        _otlpExporter.Configure(null);
        TakeoverSender sender = new(
            Host,
            channelDescriptor,
            onBegin: onStopped =>
                _transport.Reactors[0].Post(() => _ = Log.WatchAsync(StopAcceptingAsync(onStopped), "takeover")),
            onAborted: () => _transport.Reactors[0].Post(() => _ = Log.WatchAsync(AbortHandoverAsync(), "takeover"))
        )
        {
            OnOrphaned = () => _transport.Reactors[0].Post(StopOrphaned),
        };
        _takeoverSender = sender;
        List<(string, int)> listeners = [];
        foreach (var listener in _clientListeners.All.Concat(_extraListeners.All))
        {
            if (listener.Descriptor is { } descriptor)
                listeners.Add((InheritedSockets.GetKey(listener.LocalEndPoint), descriptor));
        }

        sender.Start(listeners, ActivatedSockets.Names);
    }

    /// <summary>
    /// No command can reach this process any more, so its clients must not keep writing. Any listening sockets that it
    /// has not given up yet stay intact, because a supervisor starts the next process with them.
    /// </summary>
    private void StopOrphaned()
    {
        Log.Warn("the process that took over has exited; shutting down after the open transactions");
        SharesSockets = true;
        _ = Log.WatchAsync(BeginStopAsync(ShutdownMode.WaitForServers), "takeover");
        _transport.Reactors[0].Schedule(OldProcess.EvictionGrace, () => Shutdown(ShutdownMode.Immediate));
    }

    /// <summary>
    /// Continues as before, because the process that wanted to take over has ended. Another may try later.
    /// </summary>
    private async Task AbortHandoverAsync()
    {
        if (Interlocked.Exchange(ref _takeoverSender, null) is { } sender)
        {
            await sender.FinishAsync();
            sender.Dispose();
        }

        _isHandingOver = false;
        try
        {
            await StartWebAsync();
        }
        catch (IOException exception)
        {
            Log.Error(exception.Message);
        }
    }

    /// <summary>
    /// Lets another process accept all new clients. This one ends when its last client has disconnected or moved.
    /// </summary>
    internal async Task StopAcceptingAsync(Action onStopped)
    {
        HasHandedOver = true;
        if (IsSupervised)
            _ = Log.WatchAsync(Task.Run(SupervisorClient.ReportHandoverAsync), "supervisor");
        if (_cluster is not null)
            _takeoverSender!.Exporter.TransferClusterShares(await _cluster.HandOverAsync());
        lock (_lock)
            _shutdownMode = ShutdownMode.WaitForClients;
        await _extraListeners.DetachAsync();
        await _clientListeners.CloseAsync(_ => true, keepSockets: true);

        // The last accepted clients have reached their reactors by then, and are counted.
        await Host.CollectAsync(_ => true);
        onStopped();
        BeginDrain(ShutdownMode.WaitForClients);
    }
}
