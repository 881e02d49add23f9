using System.Xml;
using System.Xml.Linq;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Does the work on each node that needs root, so that dcp itself does not: it checks and installs pushed
/// configurations, and publishes Pacemaker's state. It has no socket except its connection to Corosync.
/// </summary>
internal sealed class NodeHelper(string nodeName, SyncChannel channel, TimeProvider clock)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_reloadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The helper outlasts a restart of Pacemaker, which it may have caused itself.</summary>
    private static readonly TimeSpan s_pacemakerTimeout = TimeSpan.FromSeconds(30);

    private readonly ConfigStore _store = ConfigStore.Default;
    private readonly StatusPublisher _statusPublisher = new(clock);
    private ConfigVersion? _clusterVersion;
    private Guid _fetchRequestId;
    private IReadOnlyList<string> _installNotes = [];
    private string? _lastError;

    private ConfigInstaller Installer => new(ConfigDirectory.Default, _store, PoolerAccount.ReadCurrent());

    /// <summary>Runs until Pacemaker or Corosync stops, or the program is upgraded.</summary>
    internal static async Task RunAsync(TimeProvider clock, CancellationToken cancellation)
    {
        using var instanceLock = HelperProcess.TryLock();
        if (instanceLock is null)
            return;
        using SyncChannel channel = new();
        var nodeName = await ClusterControl.GetNodeNameAsync().ConfigureAwait(false);
        await LeaveCheck.ClearMarkAsync(nodeName).ConfigureAwait(false);
        await new NodeHelper(nodeName, channel, clock).LoopAsync(cancellation).ConfigureAwait(false);
    }

    private async Task LoopAsync(CancellationToken cancellation)
    {
        var lastResponseAt = clock.GetTimestamp();
        while (!HelperProcess.IsExecutableReplaced && clock.GetElapsedTime(lastResponseAt) < s_pacemakerTimeout)
        {
            if (await TryPollAsync(cancellation).ConfigureAwait(false))
                lastResponseAt = clock.GetTimestamp();
            for (var polledAt = clock.GetTimestamp(); clock.GetElapsedTime(polledAt) < s_pollInterval; )
            {
                cancellation.ThrowIfCancellationRequested();
                foreach (var message in channel.Receive(s_pollInterval))
                    await HandleAsync(message, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>False if Pacemaker does not answer.</summary>
    private async Task<bool> TryPollAsync(CancellationToken cancellation)
    {
        XElement cib;
        var queriedAt = clock.GetUtcNow();
        try
        {
            cib = XElement.Parse(
                await ExternalTool.GetOutputAsync(["cibadmin", "--query"], cancellation).ConfigureAwait(false)
            );
        }
        catch (Exception e) when (e is ClusterException or XmlException)
        {
            return false;
        }

        _clusterVersion = ConfigVersion.Parse(ClusterProperty.Find(cib, ConfigVersion.PropertyName));
        await RunAndLogErrorAsync(() => CatchUpAsync(cancellation)).ConfigureAwait(false);
        HelperProcess.IsConfigBehind = _clusterVersion is not null && _store.Installed.IsBehind(_clusterVersion);
        await RunAndLogErrorAsync(() => _statusPublisher.PublishAsync(cib, queriedAt)).ConfigureAwait(false);
        return true;
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (_clusterVersion is not { } version || !_store.Installed.IsBehind(version))
            return;
        if (_store.Find(version.Digest) is { } set)
        {
            await InstallAsync(version, set).ConfigureAwait(false);
            return;
        }

        // A new node takes what the others serve, which someone may have changed by other means since the last push.
        var action = _store.Installed.Version == 0 ? SyncAction.FetchServed : SyncAction.Fetch;
        SyncMessage request = new(_fetchRequestId = Guid.NewGuid(), action) { Digest = version.Digest };
        await channel.SendAsync(request, cancellation).ConfigureAwait(false);
    }

    private async Task InstallAsync(ConfigVersion version, ConfigSet set)
    {
        _installNotes = Installer.Install(version, set, clock.GetUtcNow());
        HelperProcess.IsConfigBehind = false;
        foreach (var line in _installNotes.Append($"installed version {version.Number} of the configuration"))
            await HelperProcess.LogAsync(line).ConfigureAwait(false);
        await ReloadAsync().ConfigureAwait(false);
    }

    private static async Task ReloadAsync()
    {
        if (ManagedPooler.Find() is not { SocketPath: { } socketPath })
            return;
        var problem = await new PoolerEndPoint(socketPath)
            .RunCommandAsync("RELOAD", s_reloadTimeout, ignoreNotRunning: true)
            .ConfigureAwait(false);
        if (problem is not null)
            throw new ClusterException($"dcp did not reload: {problem}");
    }

    private async Task HandleAsync(SyncMessage message, CancellationToken cancellation)
    {
        if (message.From is not null)
        {
            if (message.Id == _fetchRequestId)
                await RunAndLogErrorAsync(() => OnFetchedAsync(message)).ConfigureAwait(false);
            return;
        }

        if ((message.To ?? nodeName) != nodeName)
            return;
        SyncMessage reply = new(message.Id, message.Action) { From = nodeName };
        try
        {
            reply = await HandleRequestAsync(message, reply, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (IsExpectedError(e))
        {
            reply = reply with { Error = e.Message };
        }

        await channel.SendAsync(reply, cancellation).ConfigureAwait(false);
    }

    private async Task OnFetchedAsync(SyncMessage reply)
    {
        if (reply.Set is not { } set || _clusterVersion is not { } version || reply.Digest != version.Digest)
            return;
        var isWanted = set.Digest == version.Digest || _store.Installed.Version == 0;
        if (isWanted && _store.Installed.IsBehind(version))
            await InstallAsync(version, set).ConfigureAwait(false);
    }

    private async Task<SyncMessage> HandleRequestAsync(
        SyncMessage request,
        SyncMessage reply,
        CancellationToken cancellation
    )
    {
        switch (request.Action)
        {
            case SyncAction.Describe:
                return reply with { Digest = _store.ServedDigest, Version = _store.Installed.Version };
            case SyncAction.Fetch:
                return reply with { Digest = request.Digest, Set = _store.Find(request.Digest) };
            case SyncAction.FetchServed when _store.Installed.Digest == request.Digest:
                return reply with { Digest = request.Digest, Set = _store.Find(_store.ServedDigest) };
            case SyncAction.Check when request.Set is { } set:
                return reply with { Error = await CheckAsync(set, request).ConfigureAwait(false) };
            case SyncAction.Install:
                await OnInstallRequestAsync(request.Version, cancellation).ConfigureAwait(false);
                (reply, _installNotes) = (reply with { Notes = _installNotes }, []);
                return reply;
            case SyncAction.UpdateCorosync:
                await ClusterSectionChange.UpdateCorosyncAsync(cancellation).ConfigureAwait(false);
                return reply;
            default:
                return reply;
        }
    }

    /// <summary>Null if this node could install and serve the set.</summary>
    private async Task<string?> CheckAsync(ConfigSet set, SyncMessage request)
    {
        if (!request.Force && Installer.FindLocalEdits(set, request.KnownHashes ?? []) is { Count: > 0 } editedFiles)
            return $"{string.Join(", ", editedFiles)} has its own changes there. Push from {nodeName} to keep them, or use "
                + "--force to replace them and keep a copy";
        _store.Staged = set;
        return await ConfigTrial.TryStagedAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// The request only saves time. The version comes from Pacemaker, as it does for a node that was away.
    /// </summary>
    private async Task OnInstallRequestAsync(int versionNumber, CancellationToken cancellation)
    {
        var hasVersionArrived = await Polling
            .UntilAsync(
                async () =>
                    (_clusterVersion = await ConfigVersion.ReadAsync().ConfigureAwait(false))?.Number >= versionNumber,
                ExternalTool.DefaultTimeout,
                cancellation
            )
            .ConfigureAwait(false);
        if (!hasVersionArrived || _store.Find(_clusterVersion!.Digest) is not { } set)
            throw new ClusterException($"version {versionNumber} has not arrived");
        await (
            _store.Installed.IsBehind(_clusterVersion) ? InstallAsync(_clusterVersion, set) : ReloadAsync()
        ).ConfigureAwait(false);
    }

    /// <summary>A step that fails is repeated every second, but its error is logged once.</summary>
    private async Task RunAndLogErrorAsync(Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (Exception e) when (IsExpectedError(e))
        {
            if (_lastError != e.Message)
                await HelperProcess.LogAsync(_lastError = e.Message).ConfigureAwait(false);
        }
    }

    private static bool IsExpectedError(Exception e) =>
        e is ClusterException or ClusterInputException or IOException or UnauthorizedAccessException;
}
